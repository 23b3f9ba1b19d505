// The device management API. It serves each device's user, active state and speed limit, and the data about its car. It
// writes only to the `devices` topic. Trips, alerts and health come from tables that other services write.
import { HttpError } from '../../lib/http.js'
import { query } from '../../lib/influx.js'
import { validate, isName, isText, serveApi } from '../shared/api.js'
import { connectSender, openTables, waitForValue, valuesOf } from '../shared/kafka.js'
import { log } from '../shared/log.js'
import { requireRole, sees } from '../shared/roles.js'
import { accuracyOf } from './prediction.js'

const LATEST_ALERTS = 12

const send = await connectSender()
const tables = await openTables('users', 'devices', 'trips', 'alert-history', 'health', 'predictions')
const [users, devices, trips, alerts, health, predictions] = tables

async function save(device) {
  await send('devices', [[device.id, device]])
  await waitForValue(devices, device.id, device)
  return device
}

const devicesOf = (caller) => valuesOf(devices.all()).filter(({ user }) => sees(caller, user, users))

/** Returns a device. Responds with 404 both if it does not exist and if the caller is not allowed to see it. */
function find(caller, id) {
  const device = devices.get(id)
  if (device === null || !sees(caller, device.user, users)) throw new HttpError(404, `device ${id} not found`)
  return device
}

/** Trips and alerts are keyed by CAR/TIME, so one range query returns the history of a car. */
const historyOf = (table, { id }) => valuesOf(table.range(`${id}/`, `${id}/~`)).toSorted((a, b) => a.time - b.time)

const routes = {
  'GET /devices': ({ caller }) =>
    devicesOf(caller)
      .map((device) => ({ ...device, health: health.get(device.id) }))
      .toSorted((a, b) => a.id.localeCompare(b.id)),
  'GET /devices/:id/trips': ({ caller, id }) => historyOf(trips, find(caller, id)),
  'GET /devices/:id/alerts': ({ caller, id }) => historyOf(alerts, find(caller, id)),

  async 'POST /devices'({ caller, body: { id, model, user } }) {
    requireRole(caller, 'support')
    validate(isName(id), '"id" must be 2 to 30 lowercase letters, digits or hyphens, starting with a letter')
    validate(isText(model), '"model" must be 1 to 100 characters')
    validate(isName(user) && users.get(user) !== null, '"user" must be the name of an existing user')
    if (devices.get(id) !== null) throw new HttpError(409, `${id} is already registered`)
    const device = await save({ id, model, user, isActive: true, speedLimit: 50 })
    log.info(`${caller.name} registered ${id} for ${user}`)
    return device
  },

  // Parental control: a driver can see the speed limit, but changing it requires the owner role.
  async 'PATCH /devices/:id'({ caller, id, body }) {
    const device = find(caller, id)
    requireRole(caller, 'owner')
    const { isActive = device.isActive, speedLimit = device.speedLimit } = body
    validate(typeof isActive === 'boolean', '"isActive" must be true or false')
    validate(Number.isInteger(speedLimit) && speedLimit >= 10 && speedLimit <= 200, '"speedLimit" must be an integer from 10 to 200')
    const changed = await save({ ...device, isActive, speedLimit })
    log.info(`${caller.name} set ${id} to ${isActive ? 'on' : 'off'}, ${speedLimit} km/h`)
    return changed
  },

  // Returns the last known positions of the caller's cars from InfluxDB, and their latest alerts.
  async 'GET /map'({ caller }) {
    const own = devicesOf(caller)
    const rows = await query('select last(speed) as speed, lat, lon from reading where time > now() - 2m group by car')
    return {
      cars: rows.filter(({ car }) => own.some(({ id }) => id === car)),
      alerts: own
        .flatMap((device) => historyOf(alerts, device))
        .toSorted((a, b) => b.time - a.time)
        .slice(0, LATEST_ALERTS),
    }
  },

  'GET /accuracy': () => accuracyOf(valuesOf(predictions.all())),
}
serveApi(process.env.DEVICES_URL, routes, users)
