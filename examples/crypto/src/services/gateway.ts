// Serves the REST API.
import { serveJson } from '../../../lib/json-api.ts'
import { connectProducer, createServiceClient, handleExit } from '../../../lib/service.ts'
import { createGateway } from '../gateway.ts'
import { TABLES } from '../routes.ts'
import { openTables } from '../tables.ts'

handleExit()
const { tables } = await openTables('gateway', TABLES)
const producer = await connectProducer(createServiceClient('gateway'))
await serveJson(Number(process.env['GATEWAY_PORT'] ?? 8081), createGateway(tables, producer))
console.log('The gateway is running')
