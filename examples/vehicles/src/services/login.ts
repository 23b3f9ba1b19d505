// Issues the tokens of the users and the services.
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { createServer } from 'node:http'
import path from 'node:path'
import { generateKeyPair } from 'jose'
import { handleExit } from '../../../lib/service.ts'
import { readClient } from '../clients.ts'
import { createLoginListener } from '../login/http.ts'
import { Provider } from '../login/provider.ts'
import { portOf, setting } from '../settings.ts'
import { openTables, type Tables } from '../tables.ts'

handleExit()
const folder = setting('CLIENTS_DIRECTORY')
const files = readdirSync(folder).filter((name) => name.endsWith('.properties'))
let opening: Promise<Tables<'users' | 'passwords'>> | undefined

const provider = new Provider({
  issuer: setting('LOGIN_URL'),
  pageUrl: setting('PAGE_URL'),
  keys: await generateKeyPair('RS256'),
  clients: files.map((name) => readClient(path.join(folder, name))),
  clientTokenSeconds: Number(process.env['CLIENT_TOKEN_SECONDS'] ?? 300),
  // The users are stored in Kafka, and connecting to Kafka requires a token from this service. It
  // therefore starts first, and reads the users when the first of them logs in.
  tables: () =>
    (opening ??= openTables('users', 'passwords').catch((error: Error) => {
      opening = undefined
      throw error
    })),
})
const server = createServer(createLoginListener(provider.routes, setting('PAGE_URL')))
await once(server.listen(portOf('LOGIN_URL'), 'localhost'), 'listening')
console.log('The login service is running')
