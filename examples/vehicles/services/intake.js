// The way in: JSON of the cars becomes Avro, if it is of a registered device that is switched on. The services behind
// it can rely on each message being whole, there once, and in the order of its car's time.
import { keyValueStoreBuilder, Serdes, StreamsBuilder } from 'samsa/streams'
import { JSON_RECORDS, run } from '../shared/kafka.js'
import { avroRecords, DAY_S, decodeCheckup, decodeReading } from '../shared/obd.js'

const KINDS = [
  { from: 'obd', to: 'readings', decode: decodeReading, oldestS: DAY_S },
  { from: 'obd-checkups', to: 'checkups', decode: decodeCheckup, oldestS: 365 * DAY_S },
]

function whyNot({ message: { time }, device }, { lastTime, arrival, oldestS }) {
  if (device === null) return 'not registered'
  if (!device.isActive) return 'switched off'
  // Time in a stream is that of its records: one from the future would close the trips of all cars.
  if (time > arrival + 60 || time < arrival - oldestS) return 'wrong clock'
  // MQTT delivers at least once.
  return time <= lastTime ? 'not newer than the last' : null
}

const admit = (lastTimes, oldestS) => (context) => {
  const store = context.getStateStore(lastTimes)
  return (record) => {
    const { key, value, timestamp } = record
    const reason = whyNot(value, { lastTime: store.get(key) ?? 0, arrival: timestamp / 1000, oldestS })
    if (reason === null) store.put(key, value.message.time)
    context.forward({ ...record, value: { reason, message: value.message } })
  }
}

const builder = new StreamsBuilder()
// Joined in the order of the timestamps: a message meets its device as it was when the message arrived.
const devices = builder.table('devices', JSON_RECORDS)
for (const { from, to, decode, oldestS } of KINDS) {
  const lastTimes = keyValueStoreBuilder(`last-${to}`, { key: Serdes.string, value: Serdes.long })
  const { admitted, refused } = builder
    .stream(from, { key: Serdes.string, value: Serdes.json(decode) })
    .leftJoin(devices, (message, device) => ({ message, device }))
    .process(admit(lastTimes, oldestS), { ...JSON_RECORDS, stores: [lastTimes] })
    .split()
    .branch((_car, { reason }) => reason === null, 'admitted')
    .defaultBranch('refused')
  admitted.mapValues(({ message }) => message).to(to, await avroRecords(to))
  refused.mapValues(({ reason, message }) => ({ reason, time: message.time })).to('refused', JSON_RECORDS)
}

await run(builder, { unreadableRecords: { deadLetterTopic: 'unreadable' } })
