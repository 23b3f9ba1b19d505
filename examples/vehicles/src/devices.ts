// The device management API. It serves each device's user, active state and limits, and the data
// about its car. It writes only to `devices`. Other services write the other tables.
import { checked, HttpError } from '../../lib/json-api.ts'
import { requireVersion, withVersion } from '../../lib/versions.ts'
import { type ApiRequest, type Routes, validate } from './api.ts'
import { checkDevice, type Device } from './device.ts'
import { log } from './log.ts'
import { TEXTS } from './notify.ts'
import { DAY_S, type Reading } from './obd.ts'
import { accuracyOf } from './prediction.ts'
import { isAtLeast, requireRole, sees, type User } from './roles.ts'
import type { Alert } from './rules.ts'
import { type Save, type Table, type Tables, valuesOf, valuesWithPrefix } from './tables.ts'

/** The map shows a car for this long after its last reading. The chart of its speed is as long. */
export const RECENT_MS = 120_000
const MAX_ALERTS_ON_MAP = 12
const DEFAULTS = { isActive: true, speedLimit: 50, geofence: null }

export const DEVICE_TABLES = [
  'users',
  'devices-valid',
  'trips',
  'alert-history',
  'health',
  'predictions',
] as const
export type DeviceTables = Tables<(typeof DEVICE_TABLES)[number]>
/** The recent readings of each car, oldest first. */
export type Recent = ReadonlyMap<string, readonly Reading[]>

export function deviceRoutes(tables: DeviceTables, recent: Recent, save: Save<Device>) {
  const { trips, 'alert-history': alerts, predictions } = tables
  /** Trips and alerts are keyed by CAR/TIME, so one range query returns the history of a car. */
  function historyOf<Row extends { time: number }>(
    request: ApiRequest<User>,
    table: Table<Row>,
  ): Row[] {
    const device = find(request, tables)
    const rows = visibleTo(request.caller, device, valuesWithPrefix(table, `${device.id}/`))
    return rows.toSorted((a, b) => a.time - b.time)
  }

  return {
    'GET /devices': ({ caller }) => devicesOf(caller, tables).map((one) => withHealth(one, tables)),
    'GET /devices/:id': (request) => withHealth(find(request, tables), tables),
    'GET /devices/:id/trips': (request) => historyOf(request, trips),
    'GET /devices/:id/alerts': (request) => historyOf(request, alerts),
    'GET /devices/:id/speeds'(request) {
      const readings = readingsOf(request.caller, find(request, tables), recent)
      return readings.map(({ time, speed }) => ({ time, speed }))
    },
    'GET /map': ({ caller }) => mapOf(caller, recent, tables),
    'GET /accuracy': () => accuracyOf(valuesOf(predictions.all())),
    ...changeRoutes(tables, recent, save),
  } satisfies Routes
}

function changeRoutes(tables: DeviceTables, recent: Recent, save: Save<Device>) {
  const { users, 'devices-valid': devices, trips, 'alert-history': alerts } = tables
  const requireUser = ({ user }: Device) =>
    validate(users.get(user) !== null, '"user" must be the name of an existing user')
  const hasHistory = (id: string) =>
    recent.has(id) || [trips, alerts].some((all) => valuesWithPrefix<object>(all, `${id}/`).length)
  // A car's clock may be ahead.
  const nextSecond = (id: string) =>
    Math.floor(Math.max(Date.now() / 1000, recent.get(id)?.at(-1)?.time ?? 0)) + 1

  return {
    async 'POST /devices'({ caller, body: { id, model, user } }) {
      requireRole(caller, 'support')
      const device = checked(checkDevice, { ...DEFAULTS, id, model, user })
      requireUser(device)
      if (devices.get(device.id)) throw new HttpError(409, `${device.id} is already registered`)
      if (hasHistory(device.id)) device.since = nextSecond(device.id)
      await save([device.id, device])
      log.info(`${caller.name} registered ${device.id} for ${device.user}`)
      return device
    },

    // Parental control: a driver can see the limits, but changing them requires the owner role.
    async 'PATCH /devices/:id'(request) {
      const { caller, id, body } = request
      const before = find(request, tables)
      const { user = before.user } = body
      const isReassigned = user !== before.user
      requireRole(caller, isReassigned ? 'support' : 'owner')
      requireVersion(id, before, request.ifMatch)
      // The previous user's geofence would reveal where that user lives.
      const base = isReassigned ? { ...before, ...DEFAULTS, since: nextSecond(id) } : before
      const { isActive = before.isActive, speedLimit = base.speedLimit } = body
      const { geofence = base.geofence } = body
      const device = checked(checkDevice, { ...base, user, isActive, speedLimit, geofence })
      if (isReassigned) requireUser(device)
      await save([id, device])
      if (isReassigned) log.info(`${caller.name} reassigned ${id} to ${device.user}`)
      else
        log.info(
          `${caller.name} set ${id} to ${isActive ? 'on' : 'off'}, ${device.speedLimit} km/h`,
        )
      return withVersion(device)
    },

    async 'DELETE /devices/:id'(request) {
      const { caller, id } = request
      const before = find(request, tables)
      requireRole(caller, 'support')
      requireVersion(id, before, request.ifMatch)
      await save([id, null])
      log.info(`${caller.name} removed ${id}`)
      return { id }
    },
  } satisfies Routes
}

function devicesOf(caller: User, { 'devices-valid': devices, users }: DeviceTables): Device[] {
  return valuesOf(devices.all())
    .filter(({ user }) => sees(caller, user, users))
    .toSorted((a, b) => a.id.localeCompare(b.id))
}

/** Responds with 404 both if the device does not exist and if the caller may not see it. */
function find({ caller, id }: ApiRequest<User>, tables: DeviceTables): Device {
  const device = tables['devices-valid'].get(id)
  if (device !== null && sees(caller, device.user, tables.users)) return device
  throw new HttpError(404, `device ${id} not found`)
}

function withHealth(device: Device, tables: DeviceTables) {
  const health = tables.health.get(device.id)
  const suggestions = health?.due.map((kind) => TEXTS[kind]) ?? []
  return { ...withVersion(device), health, suggestions }
}

/** Leaves out what happened before the car came to its user. */
function visibleTo<Row extends { time: number }>(
  caller: User,
  { since = 0 }: Device,
  rows: readonly Row[],
): Row[] {
  return rows.filter(({ time }) => time >= since || isAtLeast(caller, 'support'))
}

function readingsOf(caller: User, device: Device, recent: Recent): Reading[] {
  const readings = visibleTo(caller, device, recent.get(device.id) ?? [])
  return readings.filter(({ time }) => time * 1000 > Date.now() - RECENT_MS)
}

/** Returns the positions of the cars, with times in milliseconds, and their latest alerts. */
function mapOf(caller: User, recent: Recent, tables: DeviceTables) {
  const own = devicesOf(caller, tables)
  const cars = own.flatMap((device) =>
    readingsOf(caller, device, recent)
      .slice(-1)
      .map(({ time, speed, lat, lon }) => ({
        car: device.id,
        isActive: device.isActive,
        time: time * 1000,
        speed,
        lat,
        lon,
      })),
  )
  return { cars, alerts: latestAlertsOf(caller, own, tables['alert-history']) }
}

/** The history only grows, and the map is polled every second, so it reads no more than it needs. */
function latestAlertsOf(caller: User, own: Device[], history: Table<Alert>): Alert[] {
  const now = Math.floor(Date.now() / 1000)
  let alerts: Alert[] = []
  for (const from of [now - 3600, now - DAY_S, now - 30 * DAY_S, 0]) {
    alerts = own.flatMap((device) =>
      visibleTo(caller, device, valuesOf(history.range(`${device.id}/${from}`, `${device.id}/~`))),
    )
    if (alerts.length >= MAX_ALERTS_ON_MAP) break
  }
  return alerts.toSorted((a, b) => b.time - a.time).slice(0, MAX_ALERTS_ON_MAP)
}
