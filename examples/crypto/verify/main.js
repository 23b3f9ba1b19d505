// Sends 10,000 transfers while killing the wallet service and the broker. Then checks the gateway, the collectors,
// the predictions, the prices and the backup.
import { readFileSync } from 'node:fs'
import { check } from '../../lib/checks.js'
import { conclude } from '../../lib/conclusion.js'
import { Influx } from '../../lib/influx-client.ts'
import { createServiceClient } from '../../lib/service.ts'
import { prepareFirstRun } from '../src/first-run.ts'
import { startServers } from '../src/system.ts'
import { createLogin } from '../src/users.ts'
import { checkFailover } from './failover.js'
import { checkGateway } from './gateway.js'
import { checkPredictions } from './prediction.js'
import { checkBackup, checkPrices } from './prices.js'
import { audit, send } from './wallets.js'

const VICTIMS = [['wallets'], ['broker'], ['wallets', 'broker']]
/** A collector that takes over fences the other, which may be in the middle of a round. */
const FENCED_COLLECTOR = /client collector-\d .*with (INVALID_PRODUCER_EPOCH|PRODUCER_FENCED)/

export async function verify(workspace) {
  // The broker's control port makes a request hang.
  const system = await startServers(workspace, [`--control-port=${await workspace.port('CONTROL_PORT', 9094)}`])
  const { programs, services, startBroker, startServices } = system
  const admin = createLogin({ name: 'admin', role: 'admin' })
  await prepareFirstRun(createServiceClient('verify'), [admin.user], [])
  await startServices(['wallets'])

  for (const [part, victims] of VICTIMS.entries()) {
    // Start the other services before the last kill, to check that they survive a broker restart.
    if (part === VICTIMS.length - 1) await startServices(services.filter((name) => name !== 'wallets'))
    console.log(`kill -9 in the middle of a transaction: ${victims.join(' and ')}`)
    await send(part)
    await Promise.all(victims.map((name) => programs.get(name).kill()))
    if (victims.includes('broker')) programs.set('broker', await startBroker())
    if (victims.includes('wallets')) await startServices(['wallets'])
    await audit(part, victims)
  }

  console.log('gateway')
  await checkGateway(system.gatewayUrl, admin.key)
  console.log('collectors')
  await checkFailover(system, workspace)
  console.log('predictions')
  await checkPredictions()
  console.log('prices and backup')
  const influx = Influx.fromEnvironment()
  const backupLog = () => readFileSync(workspace.logFile('backup'), 'utf8')
  await check('the backup service makes a backup at startup', backupLog, (log) => log.includes('Backed up'))
  await checkPrices(system, influx)
  await checkBackup(influx)
  await conclude(workspace, 94, FENCED_COLLECTOR)
}
