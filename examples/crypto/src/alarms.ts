// Notifies a user once when any exchange offers a pair below the user's alarm price. The alarms are
// repartitioned by pair. They are then co-partitioned with the best prices (same keys and partition
// count), so one task sees both for a given pair.
import {
  keyValueStoreBuilder,
  type ProcessorContext,
  Serdes,
  type StreamRecord,
  StreamsBuilder,
  type Topology,
} from 'samsa/streams'
import { notInFuture, required } from '../../lib/dead-letters.ts'
import { type BestPrices, checkBestPrices } from './best.ts'
import { fieldsOf, isName, isPositive, withFields } from './fields.ts'
import { firstPairOf, PAIRS } from './market.ts'
import { TOPICS } from './topics.ts'

const INBOX_SIZE = 20
/** The pending alarms of a pair must fit into one changelog record. More become dead letters. */
const MAX_ALARMS = 5000
const MAX_ALARMS_OF_USER = 100

export interface Alarm {
  user: string
  below: number
}

export interface Notification {
  pair: string
  below: number
  price: number
  exchange: string
  /** In milliseconds since 1970. */
  time?: number
}

/** `best` is null when no exchange offers the pair any more. */
type AlarmOrPrices = { alarm: Alarm } | { best: BestPrices | null }

const key = Serdes.string
/** The pending alarms of each pair. */
const waitingStore = keyValueStoreBuilder('waiting', { key, value: Serdes.json<Alarm[]>() })

export function checkAlarm(value: unknown): Alarm {
  const { user, below } = fieldsOf(value)
  if (!isName(user)) throw new TypeError('"user" must be the name of a user')
  if (!isPositive(below)) throw new TypeError('"below" must be a price greater than 0')
  return { user, below }
}

export function checkInbox(value: unknown): Notification[] {
  if (!Array.isArray(value)) throw new TypeError('expected a list of notifications')
  return value.map(withFields<Notification>({ pair: 'string', below: 'number', price: 'number' }))
}

export function buildAlarms(): Topology {
  const builder = new StreamsBuilder()
  const either = Serdes.json<AlarmOrPrices>()
  const alarms = builder
    .stream(TOPICS.alarms, { key: Serdes.bytes, value: Serdes.json(), timestamp: notInFuture })
    .map((ownKey, value): [string, AlarmOrPrices] => {
      const alarm = checkAlarm(required(value))
      return [pairOf(ownKey, value), { alarm }]
    })
    .repartition({ name: 'by-pair', key, value: either })
  const prices = builder
    .stream(TOPICS.best, { key, value: Serdes.json<BestPrices | null>(checkBestPrices) })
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

/** The gateway writes the pair as the key. A "pair" or a "coin" in the value takes precedence. */
function pairOf(ownKey: Uint8Array | null, value: unknown): string {
  const { pair, coin } = fieldsOf(value)
  const ofKey = new TextDecoder().decode(ownKey ?? undefined)
  const found = pair ?? (typeof coin === 'string' ? firstPairOf(coin) : ofKey)
  if (typeof found === 'string' && Object.hasOwn(PAIRS, found)) return found
  throw new TypeError(`"pair", or else the key, must be one of ${Object.keys(PAIRS).join(', ')}`)
}

/** A request that is sent again does not add a second alarm. */
function withAlarm(waiting: Alarm[], alarm: Alarm): Alarm[] {
  const own = waiting.filter(({ user }) => user === alarm.user)
  if (own.some(({ below }) => below === alarm.below)) return waiting
  if (own.length < MAX_ALARMS_OF_USER && waiting.length < MAX_ALARMS) return [...waiting, alarm]
  throw new RangeError(`a pair can have ${MAX_ALARMS} alarms, and ${MAX_ALARMS_OF_USER} of a user`)
}

function triggerAlarms(context: ProcessorContext<string, Notification>) {
  const store = context.getStateStore(waitingStore)
  return (record: StreamRecord<string, AlarmOrPrices>): void => {
    const { key: pair, value, timestamp: time } = record
    const waiting = store.get(pair) ?? []
    if ('alarm' in value) {
      store.put(pair, withAlarm(waiting, value.alarm))
      return
    }
    if (value.best === null) return
    const { low: price, lowExchange: exchange } = value.best
    const due = waiting.filter(({ below }) => price < below)
    if (due.length === 0) return
    const remaining = waiting.filter((alarm) => !due.includes(alarm))
    store.put(pair, remaining)
    for (const { user, below } of due) {
      context.forward({ ...record, key: user, value: { pair, below, price, exchange, time } })
    }
  }
}
