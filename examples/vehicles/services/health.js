// Derives maintenance advice from the daily checkups, once per problem. It also publishes each car's health, including
// the predicted days until its next oil change. One prediction per week is saved, and is written to `predictions` when
// the real outcome is known.
import { keyValueStoreBuilder, StreamsBuilder } from 'samsa/streams'
import { JSON_RECORDS, run } from '../shared/kafka.js'
import { avroRecords, DAY_S } from '../shared/obd.js'
import { daysToOilChange, learn, NO_USE, OIL_DUE_PERCENT } from './prediction.js'

// Sensor values are noisy, so advice stays active until the value is well above the threshold that triggered it.
const ADVICE = {
  'change oil': ({ oilLife }, isOpen) => oilLife <= (isOpen ? 50 : OIL_DUE_PERCENT),
  'check oil': ({ oilLevel }, isOpen) => oilLevel < (isOpen ? 50 : 25),
  'check tyres': ({ tyres }, isOpen) => Math.min(...tyres) < (isOpen ? 2.2 : 1.9),
  'top up coolant': ({ coolantLevel }, isOpen) => coolantLevel < (isOpen ? 75 : 50),
}
/** Limits the saved predictions for a car that is rarely driven. The oldest are dropped. */
const MAX_PENDING_PREDICTIONS = 100

const cars = keyValueStoreBuilder('cars', JSON_RECORDS)

/** Returns the car's next state, and the health, advice and completed predictions that result from this checkup. */
function examine(car, now) {
  const due = Object.keys(ADVICE).filter((kind) => ADVICE[kind](now, car.due.includes(kind)))
  const fresh = due.filter((kind) => !car.due.includes(kind))
  const use = learn(car.use, car.last, now)
  const predicted = daysToOilChange(use, now)

  const withOutcome = (each) => ({ ...each, actual: Math.round((now.time - each.time) / DAY_S) })
  const predictions = fresh.includes('change oil') ? car.noted.map(withOutcome) : []
  // If the oil was changed early, the real outcome will never be known, so the saved predictions are discarded.
  const isOver = due.includes('change oil') || now.oilLife > car.last.oilLife
  const noted = isOver ? [] : car.noted.slice(1 - MAX_PENDING_PREDICTIONS)
  const isWeekLater = now.time >= (noted.at(-1)?.time ?? 0) + 7 * DAY_S
  if (!isOver && isWeekLater && predicted !== null) noted.push({ time: now.time, predicted })

  const health = { ...now, due, daysToOilChange: predicted }
  const advice = fresh.map((kind) => ({ kind, time: now.time }))
  return [
    { last: now, due, use, noted },
    { health, advice, predictions },
  ]
}

function watch(context) {
  const store = context.getStateStore(cars)
  return (record) => {
    const car = store.get(record.key) ?? { last: record.value, due: [], use: NO_USE, noted: [] }
    const [next, results] = examine(car, record.value)
    store.put(record.key, next)
    context.forward({ ...record, value: results })
  }
}

const builder = new StreamsBuilder()
const results = builder.stream('checkups', await avroRecords('checkups')).process(watch, { stores: [cars] })
results.mapValues(({ health }) => health).to('health', JSON_RECORDS)
results.flatMapValues(({ advice }) => advice).to('advice', JSON_RECORDS)
results
  .flatMap((car, { predictions }) => predictions.map((each) => [`${car}/${each.time}`, each]))
  .to('predictions', JSON_RECORDS)

await run(builder)
