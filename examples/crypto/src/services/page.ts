// Serves the price board. The prices and predictions come from topics, and the charts from InfluxDB.
import { setTimeout as sleep } from 'node:timers/promises'
import { Influx } from '../../../lib/influx-client.ts'
import { handleExit, logWarning } from '../../../lib/service.ts'
import { servePage } from '../../../lib/web.ts'
import { quotesOf } from '../board.ts'
import { readFeed } from '../feed.ts'
import { HISTORY_IS_OFF, type PriceRange, readHistory } from '../history.ts'
import { openTables } from '../tables.ts'

const REFRESH_MS = 1000

handleExit()
const influx = Influx.fromEnvironment()
const { tables } = await openTables('page', ['best', 'predictions'])
let history = new Map<string, PriceRange[]>()
let feed: object[] = []
/** Says why there are no charts. */
let notice = influx ? undefined : HISTORY_IS_OFF

await servePage({
  folder: new URL('../../public/', import.meta.url),
  state: () => ({
    mapUrl: process.env['MAP_URL'],
    notice,
    pairs: quotesOf(tables)
      .toSorted(([a], [b]) => a.localeCompare(b))
      .map(([pair, quote]) => ({ pair, ...quote, history: history.get(pair) ?? [] })),
  }),
  stateRoute: '/page/events',
  streams: { '/events': () => feed },
  allowsAnyHost: true,
  handle: async () => undefined,
})
console.log('The page is running')
if (influx) await followHistory(influx)

async function followHistory(database: Influx): Promise<never> {
  for (; ; await sleep(REFRESH_MS)) {
    try {
      history = await readHistory(database)
      feed = await readFeed(database, history)
      notice = undefined
    } catch (error) {
      const problem = `Cannot read the price history: ${(error as Error).message}`
      if (problem !== notice) logWarning(problem)
      notice = problem
    }
  }
}
