// Device management: whose a device is, whether it is switched on, its speed limit, and all that is known of its car.
// It writes the topic `devices` only. Trips, alerts and health are tables that other services fill.
import { Refusal } from '../../lib/http.js'
import { query } from '../../lib/influx.js'
import { demand, isName, isText, serveApi } from '../shared/api.js'
import { connectSender, openTables, untilIn, valuesOf } from '../shared/kafka.js'
import { log } from '../shared/log.js'
import { requireRole, sees } from '../shared/roles.js'
import { accuracyOf } from './prediction.js'

const LATEST_ALERTS = 12

const send = await connectSender()
const tables = await openTables('users', 'devices', 'trips', 'alert-history', 'health', 'predictions')
const [users, devices, trips, alerts, health, predictions] = tables

async function save(device) {
  await send('devices', [[device.id, device]])
  await untilIn(devices, device.id, device)
  return device
}

const devicesOf = (caller) => valuesOf(devices.all()).filter(({ user }) => sees(caller, user, users))

/** The device of another family gets the same answer as one that is not there. */
function find(caller, id) {
  const device = devices.get(id)
  if (device === null || !sees(caller, device.user, users)) throw new Refusal(404, `you have no device ${id}`)
  return device
}

/** The keys of trips and alerts are CAR/TIME, so those of one car are a range. */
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
    demand(isName(id), 'id has 2 to 30 small letters, digits and hyphens')
    demand(isText(model), 'model has 1 to 100 letters')
    demand(isName(user) && users.get(user) !== null, 'user is the name of a user')
    if (devices.get(id) !== null) throw new Refusal(409, `${id} is registered already`)
    const device = await save({ id, model, user, isActive: true, speedLimit: 50 })
    log.info(`${caller.name} has registered ${id} for ${user}`)
    return device
  },

  // Parental control: a driver sees the limit and cannot change it.
  async 'PATCH /devices/:id'({ caller, id, body }) {
    const device = find(caller, id)
    requireRole(caller, 'owner')
    const { isActive = device.isActive, speedLimit = device.speedLimit } = body
    demand(typeof isActive === 'boolean', 'isActive is true or false')
    demand(Number.isInteger(speedLimit) && speedLimit >= 10 && speedLimit <= 200, 'speedLimit is 10 to 200')
    const changed = await save({ ...device, isActive, speedLimit })
    log.info(`${caller.name} has set ${id} to ${isActive ? 'on' : 'off'}, ${speedLimit} km/h`)
    return changed
  },

  // Where InfluxDB saw the caller's cars last, and their latest alerts.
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
