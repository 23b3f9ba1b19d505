// The user management API. Its database is the compacted topic `users`.
import { HttpError } from '../../lib/json-api.ts'
import { requireVersion, withVersion } from '../../lib/versions.ts'
import { isName, isText, NAME_FORMAT, type Routes, validate } from './api.ts'
import { clientToken } from './clients.ts'
import { log } from './log.ts'
import { isValidPassword } from './login/password.ts'
import type { Place } from './places.ts'
import { type Role, rolesBelow, sees, type User } from './roles.ts'
import { setting } from './settings.ts'
import { type Save, type Table, valuesOf } from './tables.ts'

const PLACES_TIMEOUT_MS = 10_000

export const FIRST_ADMIN: User = {
  name: 'ada',
  fullName: 'Ada',
  role: 'admin',
  superior: null,
  place: '',
  isActive: true,
}

export function userRoutes(
  users: Table<User>,
  save: Save<User>,
  savePassword: (name: string, password: string) => Promise<void>,
): Routes {
  return {
    'GET /me': ({ caller }) => ({ ...caller, rolesBelow: rolesBelow(caller) }),
    'GET /users': ({ caller }) =>
      valuesOf(users.all())
        .filter(({ name }) => sees(caller, name, users))
        .map(withVersion),

    async 'POST /users'({ caller, body: { name, fullName, role, place, password } }) {
      requireAbove(caller, role)
      validate(isName(name), `"name" must be ${NAME_FORMAT}`)
      validate(isText(fullName), '"fullName" must be 1 to 100 characters')
      validate(isValidPassword(password), '"password" must be 8 to 100 characters')
      validate(isText(place), '"place" is required')
      if (users.get(name) !== null) throw new HttpError(409, `the name ${name} is taken`)
      const superior = caller.name
      const user = { name, fullName, role, superior, place: await nameOf(place), isActive: true }
      // In this order, a crash between the two writes cannot leave a user without a password.
      await savePassword(name, password)
      await save([name, user])
      log.info(`${caller.name} added the ${role} ${name}: ${fullName}`)
      return user
    },

    // Users are locked instead of deleted, because a new user of that name would inherit the cars.
    async 'PATCH /users/:id'({ caller, id, ifMatch, body: { isActive } }) {
      const user = users.get(id)
      if (user === null || !sees(caller, id, users)) {
        throw new HttpError(404, `user ${id} not found`)
      }
      requireAbove(caller, user.role)
      requireVersion(id, user, ifMatch)
      validate(typeof isActive === 'boolean', '"isActive" must be true or false')
      const changed = { ...user, isActive }
      await save([id, changed])
      log.info(`${caller.name} ${isActive ? 'unlocked' : 'locked'} ${id}`)
      return withVersion(changed)
    },
  }
}

function requireAbove(caller: User, role: unknown): asserts role is Role {
  const below = rolesBelow(caller)
  if (below.some((each) => each === role)) return
  const roles = below.join(', ') || 'none'
  throw new HttpError(403, `the role ${caller.role} can manage only these roles: ${roles}`)
}

/** Looks up the name of a place in the places service, with this service's own token. */
async function nameOf(place: string): Promise<string> {
  const response = await fetch(`${setting('PLACES_URL')}/places/${encodeURIComponent(place)}`, {
    headers: { authorization: `Bearer ${await clientToken()}` },
    signal: AbortSignal.timeout(PLACES_TIMEOUT_MS),
  })
  validate(response.status !== 404, '"place" must be an ISO 3166 code, such as AT or AT-9')
  if (!response.ok) throw new Error(`the places service responded with ${response.status}`)
  return ((await response.json()) as Place).name
}
