// Manages the users.
import { connectProducer, handleExit } from '../../../lib/service.ts'
import { activeUserOf, serveApi } from '../api.ts'
import { kafkaOf, sendJson } from '../kafka.ts'
import { hashPassword } from '../login/password.ts'
import { portOf } from '../settings.ts'
import { openTables, saverOf } from '../tables.ts'
import { FIRST_ADMIN, userRoutes } from '../users.ts'

handleExit()
const producer = await connectProducer(kafkaOf())
const { users } = await openTables('users')
const save = saverOf(producer, 'users', users)
// The launcher has set the password.
if (users.size === 0) await save([FIRST_ADMIN.name, FIRST_ADMIN])

const routes = userRoutes(users, save, async (name, password) =>
  sendJson(producer, 'passwords', [[name, await hashPassword(password)]]),
)
await serveApi(portOf('USERS_URL'), routes, activeUserOf(users))
console.log('The user service is running')
