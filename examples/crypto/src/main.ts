// Streams the prices of 45 simulated exchanges through Kafka to a price board, with predictions,
// wallets and a gateway. Price history and backups need InfluxDB.
//   --verify   Check every part, also after killing a service and the broker. Needs InfluxDB
import { handleExit } from '../../lib/exit.ts'
import { createServiceClient } from '../../lib/service.ts'
import { Workspace } from '../../lib/workspace.ts'
import { prepareFirstRun, WELCOME } from './first-run.ts'
import { startServers } from './system.ts'
import { createLogin, type Login } from './users.ts'

handleExit()
const workspace = new Workspace(new URL('..', import.meta.url))
if (workspace.isVerifying) await workspace.verify()

const system = await startServers(workspace)
const ann = createLogin({ name: 'ann', role: 'trader' }, workspace.secret('ann'))
const admin = createLogin({ name: 'admin', role: 'admin' }, workspace.secret('admin'))
await prepareFirstRun(createServiceClient('launcher'), [ann.user, admin.user], [WELCOME])
await system.startServices()

console.log(`Prices flow from the exchanges through Kafka to a price board.

  Open     ${system.pageUrl}
  Gateway  ${system.gatewayUrl}
  Market   ${system.exchangesUrl}
  Map      ${system.mapUrl}
  Kafka    ${system.bootstrapServers}
${workspace.describeFolders()}

Paste a key into the page, or send a payment from a second terminal:

  ${await describeKey(ann)}
  ${await describeKey(admin)}
  curl -H "$ANN" ${system.gatewayUrl}/transfers \\
    -d '{"id":"rent","to":"admin","coin":"BTC","amount":30}'
  curl -H "$ADMIN" ${system.gatewayUrl}/wallet

Press Ctrl-C to stop.`)

/** Returns a shell line with the key, unless the key was revoked in an earlier run. */
async function describeKey({ key, user: { name, role } }: Login): Promise<string> {
  const { status } = await fetch(`${system.gatewayUrl}/inbox`, { headers: { 'x-api-key': key } })
  if (status !== 401) return `${name.toUpperCase()}='X-Api-Key: ${key}'`
  const command = `KAFKA=${system.bootstrapServers} npm run add-user ${name} ${role}`
  return `# The first key of ${name} was revoked. To get a new one, run: ${command}`
}
