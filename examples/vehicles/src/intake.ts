// Validates the cars' JSON messages and converts them to Avro. It accepts only messages from
// registered, active devices. Later services can rely on each car's messages being complete, unique
// and in timestamp order.
import {
  keyValueStoreBuilder,
  type KTable,
  type ProcessorContext,
  type Serde,
  Serdes,
  type StreamRecord,
  StreamsBuilder,
  type Topology,
} from 'samsa/streams'
import { jsonRecords } from './kafka.ts'
import {
  type Checkup,
  DAY_S,
  decodeCheckup,
  decodeReading,
  type Device,
  type Reading,
} from './obd.ts'

const MAX_CLOCK_SKEW_S = 60

export interface Refusal {
  reason: string
  time: number
}

interface Route<Message> {
  from: string
  to: string
  decode: (json: unknown) => Message
  avro: Serde<Message>
  maxAgeS: number
}

interface Received<Message> {
  message: Message
  device: Device | null
}

interface Judged<Message> {
  message: Message
  /** Null if the message is admitted. */
  reason: string | null
}

export function buildIntake(readings: Serde<Reading>, checkups: Serde<Checkup>): Topology {
  const builder = new StreamsBuilder()
  const devices = builder.table('devices', { ...jsonRecords<Device>(), as: 'devices' })
  addRoute(builder, devices, {
    from: 'obd',
    to: 'readings',
    decode: decodeReading,
    avro: readings,
    maxAgeS: DAY_S,
  })
  addRoute(builder, devices, {
    from: 'obd-checkups',
    to: 'checkups',
    decode: decodeCheckup,
    avro: checkups,
    maxAgeS: 365 * DAY_S,
  })
  return builder.build()
}

function addRoute<Message extends { time: number }>(
  builder: StreamsBuilder,
  devices: KTable<string, Device>,
  { from, to, decode, avro, maxAgeS }: Route<Message>,
): void {
  const key = Serdes.string
  const lastTimes = keyValueStoreBuilder(`last-${to}`, { key, value: Serdes.long })

  function judge(context: ProcessorContext<string, Judged<Message>>) {
    const store = context.getStateStore(lastTimes)
    return (record: StreamRecord<string, Received<Message>>): void => {
      const { message, device } = record.value
      const arrival = record.timestamp / 1000
      const reason = whyRefused(device, {
        ageS: arrival - message.time,
        maxAgeS,
        // A record without a key has no device, and a store does not accept a null key.
        isNew: device !== null && message.time > (store.get(record.key) ?? 0),
      })
      if (reason === null) store.put(record.key, message.time)
      context.forward({ ...record, value: { message, reason } })
    }
  }

  const { admitted, refused } = builder
    .stream(from, { key, value: Serdes.json(decode) })
    // The join follows timestamp order, so a message meets the device's state at its arrival.
    .leftJoin(devices, (message, device): Received<Message> => ({ message, device }))
    .process(judge, { ...jsonRecords<Judged<Message>>(), stores: [lastTimes] })
    .split()
    .branch((_car, { reason }) => reason === null, 'admitted')
    .defaultBranch('refused')
  admitted.mapValues(({ message }) => message, avro).to(to)
  refused
    .mapValues(({ reason, message }): Refusal => ({ reason: reason!, time: message.time }))
    .to('refused', jsonRecords<Refusal>())
}

function whyRefused(
  device: Device | null,
  { ageS, maxAgeS, isNew }: { ageS: number; maxAgeS: number; isNew: boolean },
): string | null {
  if (device === null) return 'not registered'
  if (!device.isActive) return 'switched off'
  // A reading from the future would advance stream time, and so close the trips of all cars.
  if (ageS < -MAX_CLOCK_SKEW_S || ageS > maxAgeS) return 'timestamp out of range'
  // MQTT delivers at least once.
  if (!isNew) return 'duplicate or out of order'
  return null
}
