// The device management API. It serves each device's user, active state and speed limit, and the
// data about its car. It writes only to `devices`. Other services write the other tables.
import { HttpError } from '../../lib/json-api.ts'
import { isName, isText, NAME_FORMAT, type Routes, validate } from './api.ts'
import { log } from './log.ts'
import { DAY_S, type Device, type Reading } from './obd.ts'
import { accuracyOf } from './prediction.ts'
import { requireRole, sees, type User } from './roles.ts'
import type { Alert } from './rules.ts'
import { type Save, type Table, type Tables, valuesOf, valuesWithPrefix } from './tables.ts'

/** The map shows a car for this long after its last reading. */
export const ON_MAP_MS = 120_000
const MAX_ALERTS_ON_MAP = 12
const DEFAULT_SPEED_LIMIT = 50

export const DEVICE_TABLES = [
  'users',
  'devices',
  'trips',
  'alert-history',
  'health',
  'predictions',
] as const
export type DeviceTables = Tables<(typeof DEVICE_TABLES)[number]>

/** `latest` has the last reading of each car. */
export function deviceRoutes(
  tables: DeviceTables,
  latest: ReadonlyMap<string, Reading>,
  save: Save<Device>,
) {
  const { users, devices, trips, 'alert-history': alerts, health, predictions } = tables
  return {
    'GET /devices': ({ caller }) =>
      devicesOf(caller, tables).map((device) => ({ ...device, health: health.get(device.id) })),
    'GET /devices/:id/trips': ({ caller, id }) => historyOf(find(caller, id, tables), trips),
    'GET /devices/:id/alerts': ({ caller, id }) => historyOf(find(caller, id, tables), alerts),
    'GET /map': ({ caller }) => mapOf(devicesOf(caller, tables), latest, tables),
    'GET /accuracy': () => accuracyOf(valuesOf(predictions.all())),

    async 'POST /devices'({ caller, body: { id, model, user } }) {
      requireRole(caller, 'support')
      validate(isName(id), `"id" must be ${NAME_FORMAT}`)
      validate(isText(model), '"model" must be 1 to 100 characters')
      validate(
        isName(user) && users.get(user) !== null,
        '"user" must be the name of an existing user',
      )
      if (devices.get(id) !== null) throw new HttpError(409, `${id} is already registered`)
      const device = { id, model, user, isActive: true, speedLimit: DEFAULT_SPEED_LIMIT }
      await save([id, device])
      log.info(`${caller.name} registered ${id} for ${user}`)
      return device
    },

    // Parental control: a driver can see the speed limit, but changing it requires the owner role.
    async 'PATCH /devices/:id'({ caller, id, body }) {
      const device = find(caller, id, tables)
      requireRole(caller, 'owner')
      const { isActive = device.isActive, speedLimit = device.speedLimit } = body
      validate(typeof isActive === 'boolean', '"isActive" must be true or false')
      validate(isSpeedLimit(speedLimit), '"speedLimit" must be an integer from 10 to 200')
      const changed = { ...device, isActive, speedLimit }
      await save([id, changed])
      log.info(`${caller.name} set ${id} to ${isActive ? 'on' : 'off'}, ${speedLimit} km/h`)
      return changed
    },
  } satisfies Routes
}

function devicesOf(caller: User, { devices, users }: DeviceTables): Device[] {
  return valuesOf(devices.all())
    .filter(({ user }) => sees(caller, user, users))
    .toSorted((a, b) => a.id.localeCompare(b.id))
}

/** Responds with 404 both if the device does not exist and if the caller may not see it. */
function find(caller: User, id: string, { devices, users }: DeviceTables): Device {
  const device = devices.get(id)
  if (device !== null && sees(caller, device.user, users)) return device
  throw new HttpError(404, `device ${id} not found`)
}

/** Trips and alerts are keyed by CAR/TIME, so one range query returns the history of a car. */
function historyOf<Row extends { time: number }>({ id }: Device, table: Table<Row>): Row[] {
  return valuesWithPrefix(table, `${id}/`).toSorted((a, b) => a.time - b.time)
}

/** Returns the positions of the cars, with times in milliseconds, and their latest alerts. */
function mapOf(own: Device[], latest: ReadonlyMap<string, Reading>, tables: DeviceTables) {
  const cars = own.flatMap(({ id: car }) => {
    const reading = latest.get(car)
    if (reading === undefined || reading.time * 1000 <= Date.now() - ON_MAP_MS) return []
    const { time, speed, lat, lon } = reading
    return [{ car, time: time * 1000, speed, lat, lon }]
  })
  return { cars, alerts: latestAlertsOf(own, tables['alert-history']) }
}

/** The history only grows, and the map is polled every second, so it reads no more than it needs. */
function latestAlertsOf(own: Device[], history: Table<Alert>): Alert[] {
  const now = Math.floor(Date.now() / 1000)
  let alerts: Alert[] = []
  for (const since of [now - 3600, now - DAY_S, now - 30 * DAY_S, 0]) {
    alerts = own.flatMap(({ id }) => valuesOf(history.range(`${id}/${since}`, `${id}/~`)))
    if (alerts.length >= MAX_ALERTS_ON_MAP) break
  }
  return alerts.toSorted((a, b) => b.time - a.time).slice(0, MAX_ALERTS_ON_MAP)
}

function isSpeedLimit(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 10 && value <= 200
}
