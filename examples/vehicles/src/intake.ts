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
import { notInFuture, required } from '../../lib/dead-letters.ts'
import { fieldsOf } from '../../lib/fields.ts'
import { checkDevice, type Device } from './device.ts'
import { jsonRecords } from './kafka.ts'
import {
  type Checkup,
  DAY_S,
  decodeCheckup,
  decodeReading,
  MAX_CLOCK_SKEW_S,
  type Reading,
} from './obd.ts'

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
  const devices = devicesOf(builder)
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

/**
 * A device takes the same way as a message, because a message could overtake it on the way through
 * `devices-valid`. The device service writes the dead letters of `devices`.
 */
function devicesOf(builder: StreamsBuilder): KTable<string, Device | null> {
  const serdes = jsonRecords<Device | null>()
  function validRow(key: Uint8Array, value: Uint8Array | null): [string, Device | null][] {
    try {
      if (value === null) return [[Serdes.string.deserialize(key), null]]
      const device = checkDevice(serdes.value.deserialize(value))
      return [[device.id, device]]
    } catch {
      return []
    }
  }
  return builder
    .stream('devices', { key: Serdes.bytes, value: Serdes.bytes, timestamp: notInFuture })
    .flatMap(validRow)
    .repartition({ name: 'devices', ...serdes })
    .toTable({ ...serdes, as: 'devices' })
}

function addRoute<Message extends { time: number }>(
  builder: StreamsBuilder,
  devices: KTable<string, Device | null>,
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
        isNew: message.time > (store.get(record.key) ?? 0),
      })
      if (reason === null) store.put(record.key, message.time)
      context.forward({ ...record, value: { message, reason } })
    }
  }

  const { admitted, refused } = builder
    .stream(from, { key: Serdes.bytes, value: Serdes.json(), timestamp: notInFuture })
    .map((ownKey, json): [string, Message] => {
      const message = decode(required(json))
      return [carOf(ownKey, json), message]
    })
    // The join needs each message in its device's partition, which only murmur2 producers choose.
    .repartition({ name: from, ...jsonRecords<Message>() })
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

/** The MQTT routes write the car as the key. A "car" in the value takes precedence. */
function carOf(ownKey: Uint8Array | null, json: unknown): string {
  const { car = ownKey && Serdes.string.deserialize(ownKey) } = fieldsOf(json)
  if (typeof car === 'string' && car !== '') return car
  throw new TypeError('"car", or else the key, must be the ID of a device')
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
