// The OBD device of a car, as the topic `devices` stores it.
import {
  keyValueStoreBuilder,
  type ProcessorContext,
  Serdes,
  type StreamRecord,
  type Topology,
} from 'samsa/streams'
import { fieldsOf } from '../../lib/fields.ts'
import { buildValidTable } from '../../lib/valid-table.ts'
import { isName, isText, NAME_FORMAT } from './api.ts'
import { isPosition, type Position } from './city.ts'

const MAX_CORNERS = 50
const OWNERS = keyValueStoreBuilder('owners', {
  key: Serdes.string,
  value: Serdes.json<Pick<Device, 'user' | 'since'>>(),
})

export interface Device {
  id: string
  model: string
  user: string
  isActive: boolean
  speedLimit: number
  /** The corners of the area that the car must stay in. Default: AREA of city.ts. */
  geofence?: Position[]
  /** When the car came to its user, in seconds. Only support staff see what happened before. */
  since?: number
}

/** Validates a device, and returns its known fields. The error's message is meant for the sender. */
export function checkDevice(value: unknown): Device {
  const { id, model, user, isActive, speedLimit, geofence, since } = fieldsOf(value)
  if (!isName(id)) throw new TypeError(`"id" must be ${NAME_FORMAT}`)
  if (!isText(model)) throw new TypeError('"model" must be 1 to 100 characters')
  if (!isName(user)) throw new TypeError('"user" must be the name of an existing user')
  if (typeof isActive !== 'boolean') throw new TypeError('"isActive" must be true or false')
  if (!isInteger(speedLimit, 10, 200)) {
    throw new TypeError('"speedLimit" must be an integer from 10 to 200')
  }
  const device: Device = { id, model, user, isActive, speedLimit }
  if (geofence !== undefined && geofence !== null) device.geofence = checkGeofence(geofence)
  if (since === undefined) return device
  if (!isInteger(since, 0, 2 ** 33)) throw new TypeError('"since" must be a time in seconds')
  return { ...device, since }
}

export function buildValidDevices(): Topology {
  const serdes = { key: Serdes.string, value: Serdes.json<Device | null>() }
  return buildValidTable(
    'devices',
    checkDevice,
    ({ id }) => id,
    (rows) =>
      rows
        .repartition({ name: 'by-id', ...serdes })
        .process(addSince, { ...serdes, stores: [OWNERS] }),
  )
}

/** Sets `since` for a new user, unless the record has done so. A removed device keeps its entry. */
function addSince(context: ProcessorContext<string, Device | null>) {
  const owners = context.getStateStore(OWNERS)
  return (record: StreamRecord<string, Device | null>): void => {
    if (record.value === null) return context.forward(record)
    const { user, since: given } = record.value
    const last = owners.get(record.key)
    const isNewUser = last !== null && last.user !== user
    const implied = isNewUser ? Math.floor(record.timestamp / 1000) + 1 : last?.since
    const since = given !== undefined && given !== last?.since ? given : implied
    const owner = since === undefined ? { user } : { user, since }
    owners.put(record.key, owner)
    context.forward({ ...record, value: { ...record.value, ...owner } })
  }
}

function checkGeofence(value: unknown): Position[] {
  if (Array.isArray(value) && isInteger(value.length, 3, MAX_CORNERS) && value.every(isPosition)) {
    // JSON stores -0 as 0, and the device service compares a change with its stored row.
    return value.map(({ lat, lon }) => ({ lat: lat + 0, lon: lon + 0 }))
  }
  throw new TypeError(`"geofence" must be null, or 3 to ${MAX_CORNERS} points with "lat" and "lon"`)
}

function isInteger(value: unknown, min: number, max: number): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max
}
