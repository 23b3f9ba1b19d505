// Raises an alert for the first reading of each incident. The rules use only the readings and the speed limits, and
// have no access to the simulation.
import { keyValueStoreBuilder, StreamsBuilder } from 'samsa/streams'
import { AREA, contains } from '../shared/city.js'
import { JSON_RECORDS, run } from '../shared/kafka.js'
import { avroRecords } from '../shared/obd.js'

/** Returns the acceleration in km/h per second. */
const acceleration = (now, last) => (now.speed - last.speed) / (now.time - last.time)

const RULES = {
  // The threshold is lower while the alert is active, so that a car near the threshold raises only one alert.
  speeding: (now, _last, isOpen) => now.speed > now.speedLimit + (isOpen ? 5 : 10),
  'harsh braking': (now, last) => acceleration(now, last) <= -15,
  'sudden acceleration': (now, last) => acceleration(now, last) >= 15,
  'left the area': (now) => !contains(AREA, now),
}

const cars = keyValueStoreBuilder('cars', JSON_RECORDS)

function watch(context) {
  const store = context.getStateStore(cars)
  return (record) => {
    const { key: car, value: now } = record
    const { time, lat, lon, speed, speedLimit } = now
    const { last, open } = store.get(car) ?? { last: { time: time - 1, speed }, open: [] }
    const violated = Object.keys(RULES).filter((kind) => RULES[kind](now, last, open.includes(kind)))
    store.put(car, { last: { time, speed }, open: violated })
    for (const kind of violated.filter((each) => !open.includes(each))) {
      context.forward({ ...record, value: { car, kind, time, lat, lon, speed, speedLimit } })
    }
  }
}

const builder = new StreamsBuilder()
builder
  .stream('readings', await avroRecords('readings'))
  .join(builder.table('devices', JSON_RECORDS), (reading, { speedLimit }) => ({ ...reading, speedLimit }))
  .process(watch, { ...JSON_RECORDS, stores: [cars] })
  .to('alerts')

await run(builder)
