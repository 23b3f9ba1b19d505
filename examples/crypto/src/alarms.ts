// Notifies a user once when any exchange offers a pair below the user's alarm price. The alarm and
// best-price topics are co-partitioned (same keys and partition count), so one task sees both for
// a given pair.
import {
  keyValueStoreBuilder,
  type ProcessorContext,
  Serdes,
  type StreamRecord,
  StreamsBuilder,
  type Topology,
} from 'samsa/streams'
import type { BestPrices } from './best.ts'
import { fieldsOf, isName, isPositive } from './fields.ts'
import { TOPICS } from './topics.ts'

const INBOX_SIZE = 20

export interface Alarm {
  user: string
  below: number
}

export interface Notification {
  pair: string
  below: number
  price: number
  exchange: string
}

/** `best` is null when no exchange offers the pair any more. */
type AlarmOrPrices = { alarm: Alarm } | { best: BestPrices | null }

const key = Serdes.string
/** The pending alarms of each pair, with at most one for each user. */
const waitingStore = keyValueStoreBuilder('waiting', { key, value: Serdes.json<Alarm[]>() })

export function checkAlarm(value: unknown): Alarm {
  const { user, below } = fieldsOf(value)
  if (!isName(user)) throw new TypeError('"user" must be the name of a user')
  if (!isPositive(below)) throw new TypeError('"below" must be a price greater than 0')
  return { user, below }
}

export function buildAlarms(): Topology {
  const builder = new StreamsBuilder()
  const either = Serdes.json<AlarmOrPrices>()
  const alarms = builder
    .stream<string, Alarm | null>(TOPICS.alarms, { key, value: Serdes.json(checkAlarm) })
    .flatMapValues((alarm): AlarmOrPrices[] => (alarm === null ? [] : [{ alarm }]), either)
  const prices = builder
    .stream(TOPICS.best, { key, value: Serdes.json<BestPrices | null>() })
    .mapValues((best): AlarmOrPrices => ({ best }), either)
  alarms
    .merge(prices)
    .process(triggerAlarms, { key, value: Serdes.json<Notification>(), stores: [waitingStore] })
    .groupByKey({ name: 'by-user' })
    .aggregate(
      (): Notification[] => [],
      (_user, notification, inbox) => [notification, ...inbox].slice(0, INBOX_SIZE),
      { as: 'inboxes', value: Serdes.json<Notification[]>() },
    )
    .toStream()
    .to(TOPICS.inboxes)
  return builder.build()
}

function triggerAlarms(context: ProcessorContext<string, Notification>) {
  const store = context.getStateStore(waitingStore)
  return (record: StreamRecord<string, AlarmOrPrices>): void => {
    const { key: pair, value } = record
    const waiting = store.get(pair) ?? []
    if ('alarm' in value) {
      store.put(pair, [...waiting.filter(({ user }) => user !== value.alarm.user), value.alarm])
      return
    }
    if (value.best === null) return
    const { low: price, lowExchange: exchange } = value.best
    const due = waiting.filter(({ below }) => price < below)
    if (due.length === 0) return
    const remaining = waiting.filter((alarm) => !due.includes(alarm))
    store.put(pair, remaining)
    for (const { user, below } of due) {
      context.forward({ ...record, key: user, value: { pair, below, price, exchange } })
    }
  }
}
