// Notifies a user once when any exchange offers a pair below the user's alarm price. The alarm and best-price topics
// are co-partitioned (same keys and partition count), so one task sees both for a given pair.
import { keyValueStoreBuilder, Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../lib/application.js'
import { TOPICS } from './market.js'

const INBOX_SIZE = 20
const json = { key: Serdes.string, value: Serdes.json() }
/** Maps each pair to its pending alarms, a list of { user, below } with at most one entry per user. */
const waitingStore = keyValueStoreBuilder('waiting', json)

function triggerAlarms(context) {
  const store = context.getStateStore(waitingStore)
  return (record) => {
    const { key: pair, value: { alarm, best } } = record
    const waiting = store.get(pair) ?? []
    if (alarm) return store.put(pair, [...waiting.filter(({ user }) => user !== alarm.user), alarm])
    if (!best) return
    const due = waiting.filter(({ below }) => best.low < below)
    if (due.length > 0) store.put(pair, waiting.filter((each) => !due.includes(each)))
    for (const { user, below } of due) {
      context.forward({ ...record, key: user, value: { pair, below, price: best.low, exchange: best.lowExchange } })
    }
  }
}

const builder = new StreamsBuilder()
const alarms = builder.stream(TOPICS.alarms, json).mapValues((alarm) => ({ alarm }), json.value)
const prices = builder.stream(TOPICS.best, json).mapValues((best) => ({ best }), json.value)
alarms
  .merge(prices)
  .process(triggerAlarms, { ...json, stores: [waitingStore] })
  .groupByKey()
  .aggregate(() => [], (_user, note, inbox) => [note, ...inbox].slice(0, INBOX_SIZE), { as: 'inboxes', value: json.value })
  .toStream()
  .to(TOPICS.inboxes)

await runTopology(builder.build(), 'alarms')
