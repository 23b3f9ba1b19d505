// Serves all simulated exchanges on one port.
//   GET /NAME      Returns the prices of an exchange, in its own format
//   GET /history   Returns the mean prices of the hour before startup
//   GET /truth     Returns the current prices of all open exchanges
//   POST /freeze   Freezes the prices and closes three exchanges, until the next start
import { setTimeout as sleep } from 'node:timers/promises'
import { handleExit } from '../../../lib/exit.ts'
import { serveJson } from '../../../lib/json-api.ts'
import { seededRandom } from '../../../lib/random.ts'
import { Simulation, STEP_MS } from '../simulation.ts'

handleExit()
const simulation = new Simulation(seededRandom(Number(process.env['SEED'] ?? 1)), Date.now())
setInterval(() => simulation.step(Date.now()), STEP_MS)

await serveJson(Number(process.env['EXCHANGES_PORT'] ?? 8082), async ({ method, url }) => {
  if (url === '/history') return [200, simulation.history]
  if (url === '/freeze' && method === 'POST') {
    simulation.freeze()
    return [200, {}]
  }
  if (url === '/truth') {
    const open = simulation.exchanges.filter(({ downUntil }) => downUntil < Date.now())
    const entries = open.map(({ name, prices }) => [name, Object.fromEntries(prices)])
    return [200, Object.fromEntries(entries)]
  }
  const exchange = simulation.exchanges.find(({ name }) => url === `/${encodeURIComponent(name)}`)
  if (exchange === undefined) return [404, { error: 'no such exchange' }]
  await sleep(exchange.delayMs)
  if (exchange.downUntil > Date.now()) return [503, { error: 'maintenance' }]
  return [200, exchange.format([...exchange.prices])]
})
console.log('The market is running')
