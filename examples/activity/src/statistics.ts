// Reads the page's numbers directly from the stream processor's state stores, without a database.
import { type KafkaStreams, Serdes } from 'samsa/streams'
import { HISTORY_MS, SESSION_GAP_MS, WINDOW_MS } from './topology.ts'

const MAX_ACTIVITIES = 15

/** Both a running application and the test driver have these methods. */
type Stores = Pick<KafkaStreams, 'getKeyValueStore' | 'getWindowStore' | 'getSessionStore'>

export function readStatistics(stores: Stores, now: number) {
  const counts = [...stores.getKeyValueStore('counts', Serdes.string, Serdes.long).all()]
  const visits = [...stores.getSessionStore('visits', Serdes.string, Serdes.long).all()]
  const comments = stores.getKeyValueStore('latest', Serdes.string, Serdes.json<string[]>())
  return {
    total: sum(counts),
    top: counts.toSorted(([, a], [, b]) => b - a).slice(0, MAX_ACTIVITIES),
    online: visits.filter(([{ window }]) => now - window.end <= SESSION_GAP_MS).length,
    traffic: readTraffic(stores, now),
    comments: Object.fromEntries(comments.all()),
  }
}

/** Returns the number of events in each recent window. The last window is the current one. */
function readTraffic(stores: Stores, now: number): number[] {
  const windows = stores.getWindowStore('traffic', Serdes.string, Serdes.long)
  const current = now - (now % WINDOW_MS)
  const traffic = []
  for (let start = current - HISTORY_MS + WINDOW_MS; start <= current; start += WINDOW_MS) {
    traffic.push(sum([...windows.fetchAll(start, start)]))
  }
  return traffic
}

function sum(counts: [unknown, number][]): number {
  return counts.reduce((total, [, count]) => total + count, 0)
}
