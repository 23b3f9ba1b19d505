// Serves the price board, and passes a visitor's requests on to the gateway. The prices and
// predictions come from topics. The charts come from InfluxDB, or else from the recent records.
import { setTimeout as sleep } from 'node:timers/promises'
import { consumeRecent } from '../../../lib/consumers.ts'
import { Influx } from '../../../lib/influx-client.ts'
import { createServiceClient, handleExit, logWarning } from '../../../lib/service.ts'
import { servePage } from '../../../lib/web.ts'
import { activeCollector, quotesOf } from '../board.ts'
import { addRecords, HISTORY_MS, type PriceRange, readHistory } from '../history.ts'
import { openTables } from '../tables.ts'
import { TOPICS } from '../topics.ts'

const REFRESH_MS = 1000

handleExit()
const influx = Influx.fromEnvironment()
const { tables } = await openTables('page', ['best', 'predictions', 'listings'])
let history = new Map<string, PriceRange[]>()
/** Says why InfluxDB is not used. */
let notice = process.env['NOTICE']

await servePage({
  folder: new URL('../../public/', import.meta.url),
  state: () => ({
    mapUrl: process.env['MAP_URL'],
    notice,
    hasInfluxDb: influx !== undefined,
    collector: activeCollector(tables, Date.now()),
    pairs: quotesOf(tables)
      .toSorted(([a], [b]) => a.localeCompare(b))
      .map(([pair, quote]) => ({ pair, ...quote, history: history.get(pair) ?? [] })),
  }),
  api: `http://localhost:${process.env['GATEWAY_PORT'] ?? 8081}`,
  handle: async () => undefined,
})
console.log('The page is running')
if (influx) await followHistory(influx)
else {
  const kafka = createServiceClient('page')
  await consumeRecent(kafka, 'page-charts', TOPICS.best, HISTORY_MS, (messages) =>
    addRecords(history, messages, Date.now()),
  )
}

async function followHistory(database: Influx): Promise<never> {
  for (; ; await sleep(REFRESH_MS)) {
    try {
      history = await readHistory(database)
      notice = undefined
    } catch (error) {
      const problem = `Cannot read the price history: ${(error as Error).message}`
      if (problem !== notice) logWarning(problem)
      notice = problem
    }
  }
}
