// Tests the lifecycle of one device: unregistered, registered, given a lower speed limit, switched off and on
// again, sending malformed data, given a geofence, reassigned and removed.
import { check } from '../../lib/checks.js'
import { toDegrees } from '../src/city.ts'
import { DAY_S, encodeReading } from '../src/obd.ts'
import { call } from '../src/simulation/browser.ts'
import { checkNow, get, query, readRecords, sendAtOnce } from './tools.js'

const CAR = 'car-51'

export async function checkDevice({ sam, olga, omar, dan }) {
  const start = Math.floor(Date.now() / 1000) - 20
  const reading = (second) =>
    encodeReading({ time: start + second, ...toDegrees([2, 2]), speed: 45, rpm: 2000, coolant: 90, km: 1 })
  const send = (...messages) => sendAtOnce(CAR, 'obd', messages)
  const change = async (body) => (await call(olga, `PATCH /devices/${CAR}`, body)).status
  const stored = async () =>
    (await query(`select speed from reading where car = '${CAR}'`)).map(({ time }) => time / 1000 - start)
  const refused = async () =>
    (await readRecords('refused')).filter(({ key }) => key === CAR).map(({ value }) => JSON.parse(value).reason)
  const reasons = []

  await send(reading(0))
  reasons.push('not registered')
  await check('an unknown device is rejected', refused, reasons)

  await checkNow(
    'support registers the device',
    (await call(sam, 'POST /devices', { id: CAR, model: 'Van', user: 'dan' })).status,
    201,
  )
  await send(reading(1))
  await check('readings from a registered device are stored', stored, [1])

  await checkNow('the owner lowers the limit', await change({ speedLimit: 30 }), 200)
  await send(reading(2))
  const alerts = async () =>
    (await get(dan, `/devices/${CAR}/alerts`)).map(({ kind, time, speedLimit }) => [kind, time - start, speedLimit])
  await check('45 km/h counts as speeding only after the limit is lowered', alerts, [['speeding', 2, 30]])
  const onMap = async (token) =>
    Object.values(await get(token, '/map')).map((list) => list.some(({ car }) => car === CAR))
  await check("car and alert are on the owner's map", () => onMap(olga), [true, true])
  await checkNow('car and alert are not on the map of another owner', await onMap(omar), [false, false])

  await checkNow('the owner switches the device off', await change({ isActive: false }), 200)
  await send(reading(3))
  reasons.push('switched off')
  await check('readings from an inactive device are rejected', refused, reasons)

  await checkNow('the owner switches the device on again', await change({ isActive: true }), 200)
  const malformed = { ...reading(4), obd: { '0D': 'zz' } }
  await send(reading(2), reading(DAY_S), reading(-30 * DAY_S), malformed, 'no reading', reading(5))
  reasons.push('duplicate or out of order', 'timestamp out of range', 'timestamp out of range')
  await check('duplicate readings and out-of-range timestamps are rejected', refused, reasons)
  const unreadable = async () =>
    (await readRecords('unreadable')).filter(({ key }) => key === CAR).map(({ value }) => JSON.parse(value))
  await check('malformed messages go to the dead-letter topic unchanged', unreadable, [malformed, 'no reading'])
  await check('only the good readings are stored', stored, [1, 2, 5])
  await check('the stored readings form one trip', () => get(dan, `/devices/${CAR}/trips`), [
    { time: start + 1, seconds: 4, km: 0, topSpeed: 45 },
  ])

  const geofence = [[5, 5], [6, 5], [6, 6], [5, 6]].map(toDegrees)
  await checkNow('the owner sets a geofence', await change({ geofence }), 200)
  await send(reading(6))
  await check('a car outside its own geofence raises an alert', alerts, [['speeding', 2, 30], ['left the area', 6, 30]])

  const statusOf = async (token, method, body) => (await call(token, `${method} /devices/${CAR}`, body)).status
  await checkNow('an owner cannot reassign the device', await change({ user: 'omar' }), 403)
  await checkNow('support reassigns the device', await statusOf(sam, 'PATCH', { user: 'omar' }), 200)
  await checkNow('the previous owner no longer sees it', await statusOf(olga, 'GET'), 404)
  const past = (token) => Promise.all(['trips', 'alerts', 'speeds'].map(async (what) => (await get(token, `/devices/${CAR}/${what}`)).length))
  await check('support sees its trips, alerts and speeds', () => past(sam), [1, 2, 4])
  await checkNow('the new owner sees none of them', await past(omar), [0, 0, 0])

  await checkNow('support removes the device', await statusOf(sam, 'DELETE'), 200)
  await send(reading(7))
  reasons.push('not registered')
  await check('readings from a removed device are rejected', refused, reasons)
}
