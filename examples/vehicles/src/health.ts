// Derives maintenance advice from the daily checkups, once per problem. It also publishes each
// car's health, including the predicted days until its next oil change. One prediction per week is
// saved, and is written to `predictions` when the real outcome is known.
import {
  keyValueStoreBuilder,
  type ProcessorContext,
  type Serde,
  Serdes,
  type StreamRecord,
  StreamsBuilder,
  type Topology,
} from 'samsa/streams'
import { fieldsOf, withFields } from '../../lib/fields.ts'
import { jsonRecords } from './kafka.ts'
import { type Checkup, DAY_S, decodeCheckup } from './obd.ts'
import {
  daysToOilChange,
  learn,
  NO_USE,
  OIL_DUE_PERCENT,
  type Prediction,
  type Use,
} from './prediction.ts'

export type AdviceKind = keyof typeof ADVICE

export interface Advice {
  kind: AdviceKind
  time: number
}

export interface Health extends Checkup {
  due: AdviceKind[]
  daysToOilChange: number | null
}

interface Car {
  last: Checkup
  due: AdviceKind[]
  use: Use
  /** The predictions whose outcome is not known yet. */
  pending: Omit<Prediction, 'actual'>[]
}

interface Results {
  health: Health
  advice: Advice[]
  predictions: Prediction[]
}

// Sensors are noisy, so advice stays open until the value is well above its threshold.
const ADVICE = {
  'change oil': ({ oilLife }, isOpen) => oilLife <= (isOpen ? 50 : OIL_DUE_PERCENT),
  'check oil': ({ oilLevel }, isOpen) => oilLevel < (isOpen ? 50 : 25),
  'check tyres': ({ tyres }, isOpen) => Math.min(...tyres) < (isOpen ? 2.2 : 1.9),
  'top up coolant': ({ coolantLevel }, isOpen) => coolantLevel < (isOpen ? 75 : 50),
} satisfies Record<string, (checkup: Checkup, isOpen: boolean) => boolean>

const KINDS = Object.keys(ADVICE) as AdviceKind[]
/** Limits the saved predictions for a car that is rarely driven. The oldest are dropped. */
const MAX_PENDING_PREDICTIONS = 100

const carStore = keyValueStoreBuilder('cars', jsonRecords<Car>())

export function checkAdvice(value: unknown): Advice {
  const advice = withFields<Advice>({ time: 'number' })(value)
  if (!KINDS.includes(advice.kind)) throw new TypeError(`"kind" must be one of ${KINDS.join(', ')}`)
  return advice
}

export function checkHealth(value: unknown): Health {
  decodeCheckup(value)
  if (!Array.isArray(fieldsOf(value)['due'])) throw new TypeError('"due" must be a list')
  return value as Health
}

export function buildHealth(checkups: Serde<Checkup>): Topology {
  const builder = new StreamsBuilder()
  const results = builder
    .stream('checkups', { key: Serdes.string, value: checkups })
    .process(watch, { ...jsonRecords<Results>(), stores: [carStore] })
  results.mapValues(({ health }) => health).to('health', jsonRecords<Health>())
  results.flatMapValues(({ advice }) => advice).to('advice', jsonRecords<Advice>())
  results
    .flatMap((car, { predictions }) =>
      predictions.map((each): [string, Prediction] => [`${car}/${each.time}`, each]),
    )
    .to('predictions', jsonRecords<Prediction>())
  return builder.build()
}

function watch(context: ProcessorContext<string, Results>) {
  const cars = context.getStateStore(carStore)
  return (record: StreamRecord<string, Checkup>): void => {
    const car = cars.get(record.key) ?? { last: record.value, due: [], use: NO_USE, pending: [] }
    const [next, results] = examine(car, record.value)
    cars.put(record.key, next)
    context.forward({ ...record, value: results })
  }
}

/** Returns the car's next state, and the results of this checkup. */
function examine(car: Car, now: Checkup): [Car, Results] {
  const due = KINDS.filter((kind) => ADVICE[kind](now, car.due.includes(kind)))
  const fresh = due.filter((kind) => !car.due.includes(kind))
  const use = learn(car.use, car.last, now)
  const predicted = daysToOilChange(use, now)

  const predictions = fresh.includes('change oil')
    ? car.pending.map((each) => ({ ...each, actual: Math.round((now.time - each.time) / DAY_S) }))
    : []
  // If the oil was changed early, the outcome will never be known, so the predictions are dropped.
  const isOver = due.includes('change oil') || now.oilLife > car.last.oilLife
  const pending = isOver ? [] : car.pending.slice(1 - MAX_PENDING_PREDICTIONS)
  const isWeekLater = now.time >= (pending.at(-1)?.time ?? 0) + 7 * DAY_S
  if (!isOver && isWeekLater && predicted !== null) pending.push({ time: now.time, predicted })

  const health = { ...now, due, daysToOilChange: predicted }
  const advice = fresh.map((kind) => ({ kind, time: now.time }))
  return [
    { last: now, due, use, pending },
    { health, advice, predictions },
  ]
}
