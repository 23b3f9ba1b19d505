// The user management API. Its database is the compacted topic `users`. Each change is a record, and every service that
// needs user data reads the topic into its own table.
import { HttpError } from '../../lib/http.js'
import { validate, isName, isText, serveApi } from '../shared/api.js'
import { clientToken, connectSender, openTables, waitForValue, valuesOf } from '../shared/kafka.js'
import { log } from '../shared/log.js'
import { hashPassword } from '../shared/password.js'
import { rolesBelow, sees } from '../shared/roles.js'

const send = await connectSender()
const [users] = await openTables('users')

async function save(user, password) {
  // Write the password first, so that a crash between the two writes cannot leave a user without a password.
  if (password !== undefined) await send('passwords', [[user.name, await hashPassword(password)]])
  await send('users', [[user.name, user]])
  await waitForValue(users, user.name, user)
  return user
}

/** Looks up the name of a place in the places service, using this service's own token. */
async function nameOf(place) {
  const headers = { authorization: `Bearer ${await clientToken()}` }
  const url = `${process.env.PLACES_URL}/places/${encodeURIComponent(place)}`
  const response = await fetch(url, { headers, signal: AbortSignal.timeout(5000) })
  validate(response.status !== 404, '"place" must be an ISO 3166 code, such as AT or AT-9')
  if (!response.ok) throw new Error(`places.js responded with ${response.status}`)
  return (await response.json()).name
}

function requireAbove(caller, role) {
  const below = rolesBelow(caller)
  if (!below.includes(role)) throw new HttpError(403, `the role ${caller.role} can manage only these roles: ${below.join(', ') || 'none'}`)
}

const routes = {
  'GET /me': ({ caller }) => ({ ...caller, rolesBelow: rolesBelow(caller) }),

  'GET /users': ({ caller }) => valuesOf(users.all()).filter(({ name }) => sees(caller, name, users)),

  async 'POST /users'({ caller, body: { name, fullName, role, place, password } }) {
    requireAbove(caller, role)
    validate(isName(name), '"name" must be 2 to 30 lowercase letters, digits or hyphens, starting with a letter')
    validate(isText(fullName), '"fullName" must be 1 to 100 characters')
    validate(isText(password) && password.length >= 8, '"password" must be 8 to 100 characters')
    validate(isText(place), '"place" is required')
    if (users.get(name) !== null) throw new HttpError(409, `the name ${name} is taken`)
    const user = await save(
      { name, fullName, role, superior: caller.name, place: await nameOf(place), isActive: true },
      password,
    )
    log.info(`${caller.name} added the ${role} ${name}: ${fullName}`)
    return user
  },

  // Users are locked instead of deleted, because a new user with the same name would inherit the cars.
  async 'PATCH /users/:id'({ caller, id, body: { isActive } }) {
    const user = users.get(id)
    if (user === null || !sees(caller, id, users)) throw new HttpError(404, `user ${id} not found`)
    requireAbove(caller, user.role)
    validate(typeof isActive === 'boolean', '"isActive" must be true or false')
    const changed = await save({ ...user, isActive })
    log.info(`${caller.name} ${isActive ? 'unlocked' : 'locked'} ${id}`)
    return changed
  },
}

if (users.size === 0) {
  await save(
    { name: 'ada', fullName: 'Ada', role: 'admin', superior: null, place: '', isActive: true },
    process.env.PASSWORD,
  )
}
serveApi(process.env.USERS_URL, routes, users)
