// Serves the REST API.
import { serveJson } from '../../../lib/json-api.ts'
import {
  connectProducer,
  createServiceClient,
  handleExit,
  runTopology,
} from '../../../lib/service.ts'
import { catchUp } from '../../../lib/valid-table.ts'
import { createGateway } from '../gateway.ts'
import { TABLES } from '../routes.ts'
import { openTables } from '../tables.ts'
import { DEAD_LETTERS, TOPICS } from '../topics.ts'
import { buildValidUsers } from '../users.ts'

handleExit()
const kafka = createServiceClient('gateway')
await runTopology(buildValidUsers(), 'valid-users', DEAD_LETTERS)
await catchUp(kafka, 'valid-users', TOPICS.users)
const { tables } = await openTables('gateway', TABLES)
const producer = await connectProducer(kafka)
await serveJson(Number(process.env['GATEWAY_PORT'] ?? 8081), createGateway(tables, producer))
console.log('The gateway is running')
