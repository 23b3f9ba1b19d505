// User management. The compacted topic `users` is its database: a change is a record, and each service that needs users
// has the topic as a table of its own.
import { Refusal } from '../../lib/http.js'
import { demand, isName, isText, serveApi } from '../shared/api.js'
import { clientToken, connectSender, openTables, untilIn, valuesOf } from '../shared/kafka.js'
import { log } from '../shared/log.js'
import { hashPassword } from '../shared/password.js'
import { rolesBelow, sees } from '../shared/roles.js'

const send = await connectSender()
const [users] = await openTables('users')

async function save(user, password) {
  // The password first: a crash in between then leaves no user who cannot log in.
  if (password !== undefined) await send('passwords', [[user.name, await hashPassword(password)]])
  await send('users', [[user.name, user]])
  await untilIn(users, user.name, user)
  return user
}

/** One service asks another, with a token of its own. */
async function nameOf(place) {
  const headers = { authorization: `Bearer ${await clientToken()}` }
  const url = `${process.env.PLACES_URL}/places/${encodeURIComponent(place)}`
  const answer = await fetch(url, { headers, signal: AbortSignal.timeout(5000) })
  demand(answer.status !== 404, 'place is a code of ISO 3166, such as AT or AT-9')
  if (!answer.ok) throw new Error(`places.js answers ${answer.status}`)
  return (await answer.json()).name
}

function requireAbove(caller, role) {
  const below = rolesBelow(caller)
  if (!below.includes(role)) throw new Refusal(403, `the roles below ${caller.role} are: ${below.join(', ') || 'none'}`)
}

const routes = {
  'GET /me': ({ caller }) => ({ ...caller, rolesBelow: rolesBelow(caller) }),

  'GET /users': ({ caller }) => valuesOf(users.all()).filter(({ name }) => sees(caller, name, users)),

  async 'POST /users'({ caller, body: { name, fullName, role, place, password } }) {
    requireAbove(caller, role)
    demand(isName(name), 'name has 2 to 30 small letters, digits and hyphens')
    demand(isText(fullName), 'fullName has 1 to 100 letters')
    demand(isText(password) && password.length >= 8, 'password has 8 to 100 letters')
    demand(isText(place), 'place is missing')
    if (users.get(name) !== null) throw new Refusal(409, `the name ${name} is taken`)
    const user = await save(
      { name, fullName, role, superior: caller.name, place: await nameOf(place), isActive: true },
      password,
    )
    log.info(`${caller.name} has added the ${role} ${name}: ${fullName}`)
    return user
  },

  // A user is locked, never deleted: the next one of that name would get the cars.
  async 'PATCH /users/:id'({ caller, id, body: { isActive } }) {
    const user = users.get(id)
    if (user === null || !sees(caller, id, users)) throw new Refusal(404, `you have no user ${id}`)
    requireAbove(caller, user.role)
    demand(typeof isActive === 'boolean', 'isActive is true or false')
    const changed = await save({ ...user, isActive })
    log.info(`${caller.name} has ${isActive ? 'unlocked' : 'locked'} ${id}`)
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
