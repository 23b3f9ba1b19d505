// Creates or replaces a user without the gateway, and prints the API key. The example must be
// running. Set KAFKA if its broker is not at localhost:9092.
//   npm run add-user NAME ROLE
import { checked } from '../../lib/json-api.ts'
import { connectProducer, createServiceClient, handleExit } from '../../lib/service.ts'
import { createLogin, saveUsers } from './users.ts'

handleExit()
const [name, role] = process.argv.slice(2)
if (role === undefined) throw new Error('Usage: npm run add-user NAME ROLE')
const { key, user } = checked(createLogin, { name, role })
const producer = await connectProducer(createServiceClient('add-user'))
await saveUsers(producer, [user])
await producer.disconnect()
console.log(key)
