// Finds the lowest and highest price of each pair.
import { handleExit, runTopology } from '../../../lib/service.ts'
import { buildBestPrices } from '../best.ts'
import { DEAD_LETTERS } from '../topics.ts'

handleExit()
await runTopology(buildBestPrices(), 'best-prices', {
  ...DEAD_LETTERS,
  // The cache combines the updates of a pair in one round, instead of writing one for each exchange.
  stateStoreCacheMaxBytes: 1024 * 1024,
})
console.log('The best-price service is running')
