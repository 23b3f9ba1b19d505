// Validates the cars' JSON messages and converts them to Avro. It accepts only messages from registered, active
// devices. Downstream services can rely on each car's messages being complete, unique and in timestamp order.
import { keyValueStoreBuilder, Serdes, StreamsBuilder } from 'samsa/streams'
import { JSON_RECORDS, run } from '../shared/kafka.js'
import { avroRecords, DAY_S, decodeCheckup, decodeReading } from '../shared/obd.js'

const KINDS = [
  { from: 'obd', to: 'readings', decode: decodeReading, maxAgeS: DAY_S },
  { from: 'obd-checkups', to: 'checkups', decode: decodeCheckup, maxAgeS: 365 * DAY_S },
]

function rejectionReason({ message: { time }, device }, { lastTime, arrival, maxAgeS }) {
  if (device === null) return 'not registered'
  if (!device.isActive) return 'switched off'
  // Stream time advances with record timestamps, so a reading from the future would close the trips of all cars.
  if (time > arrival + 60 || time < arrival - maxAgeS) return 'timestamp out of range'
  // Reject duplicates, because MQTT delivers at least once.
  return time <= lastTime ? 'duplicate or out of order' : null
}

const admit = (lastTimes, maxAgeS) => (context) => {
  const store = context.getStateStore(lastTimes)
  return (record) => {
    const { key, value, timestamp } = record
    const reason = rejectionReason(value, { lastTime: store.get(key) ?? 0, arrival: timestamp / 1000, maxAgeS })
    if (reason === null) store.put(key, value.message.time)
    context.forward({ ...record, value: { reason, message: value.message } })
  }
}

const builder = new StreamsBuilder()
// The join follows timestamp order, so each message is joined with the device's state at the time that it arrived.
const devices = builder.table('devices', JSON_RECORDS)
for (const { from, to, decode, maxAgeS } of KINDS) {
  const lastTimes = keyValueStoreBuilder(`last-${to}`, { key: Serdes.string, value: Serdes.long })
  const { admitted, refused } = builder
    .stream(from, { key: Serdes.string, value: Serdes.json(decode) })
    .leftJoin(devices, (message, device) => ({ message, device }))
    .process(admit(lastTimes, maxAgeS), { ...JSON_RECORDS, stores: [lastTimes] })
    .split()
    .branch((_car, { reason }) => reason === null, 'admitted')
    .defaultBranch('refused')
  admitted.mapValues(({ message }) => message).to(to, await avroRecords(to))
  refused.mapValues(({ reason, message }) => ({ reason, time: message.time })).to('refused', JSON_RECORDS)
}

await run(builder, { unreadableRecords: { deadLetterTopic: 'unreadable' } })
