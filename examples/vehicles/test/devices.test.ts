// Tests who may see and change which car. The tables come from the topology test driver.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Serdes, StreamsBuilder, TopologyTestDriver } from 'samsa/streams'
import { AREA } from '../src/city.ts'
import { buildValidDevices, type Device } from '../src/device.ts'
import { DEVICE_TABLES, deviceRoutes, type DeviceTables } from '../src/devices.ts'
import { jsonRecords } from '../src/kafka.ts'
import type { Role, User } from '../src/roles.ts'
import { deviceOf, readingAt } from './samples.ts'

const sam = userOf('sam', 'support', 'ada')
const olga = userOf('olga', 'owner', 'sam')
const omar = userOf('omar', 'owner', 'sam')
const dan = userOf('dan', 'driver', 'olga')

function userOf(name: string, role: Role, superior: string): User {
  return { name, fullName: name, role, superior, place: '', isActive: true }
}

/** Olga, Omar and Dan each have a car that is driving, and that has an alert. */
function startService() {
  const builder = new StreamsBuilder()
  for (const topic of DEVICE_TABLES) builder.globalTable(topic, { ...jsonRecords(), as: topic })
  const driver = new TopologyTestDriver(builder.build())
  const write = (topic: string, key: string, value: unknown) =>
    driver.createInputTopic(topic, Serdes.string, Serdes.json()).pipeInput(key, value)
  const open = (topic: string) => driver.getKeyValueStore(topic, Serdes.string, Serdes.json())
  const tables = Object.fromEntries(DEVICE_TABLES.map((topic) => [topic, open(topic)]))

  const time = Math.floor(Date.now() / 1000)
  const cars = [dan, olga, omar].map(({ name }) => deviceOf({ id: `${name}-car`, user: name }))
  for (const user of [sam, olga, omar, dan]) write('users', user.name, user)
  for (const car of cars) {
    write('devices-valid', car.id, car)
    write('alert-history', `${car.id}/${time}/speeding`, { car: car.id, time })
    write('trips', `${car.id}/${time}`, { time })
  }
  const latest = new Map(cars.map(({ id }) => [id, [readingAt(0, { time })]]))
  const routes = deviceRoutes(tables as DeviceTables, latest, async (...rows) => {
    for (const [id, device] of rows) write('devices-valid', id, device)
  })
  return { routes, latest, write, time, alerts: tables['alert-history']! }
}

function request(caller: User, id = '', body: Record<string, unknown> = {}) {
  return { caller, id, body, query: new URLSearchParams() }
}

test('shows each user only their own cars and those of the users below them', () => {
  const { routes } = startService()
  const visible: [User, string[]][] = [
    [sam, ['dan-car', 'olga-car', 'omar-car']],
    [olga, ['dan-car', 'olga-car']],
    [omar, ['omar-car']],
    [dan, ['dan-car']],
  ]
  for (const [user, expected] of visible) {
    const listed = routes['GET /devices'](request(user)).map(({ id }) => id)
    const { cars, alerts } = routes['GET /map'](request(user))
    const onMap = [cars, alerts].map((list) => list.map(({ car }) => car))
    assert.deepEqual([listed, ...onMap], [expected, expected, expected])
  }
})

test("treats another owner's car as if it did not exist", async () => {
  const { routes } = startService()
  const foreign = request(omar, 'olga-car', { isActive: false })
  assert.throws(() => routes['GET /devices/:id/trips'](foreign), { status: 404 })
  assert.throws(() => routes['GET /devices/:id/alerts'](foreign), { status: 404 })
  assert.throws(() => routes['GET /devices/:id/speeds'](foreign), { status: 404 })
  assert.throws(() => routes['GET /devices/:id'](foreign), { status: 404 })
  await assert.rejects(routes['PATCH /devices/:id'](foreign), { status: 404 })
  await assert.rejects(routes['DELETE /devices/:id'](foreign), { status: 404 })
})

test('lets only support staff reassign or remove a device', async () => {
  const { routes } = startService()
  const [change, remove] = [routes['PATCH /devices/:id'], routes['DELETE /devices/:id']]
  await assert.rejects(change(request(olga, 'dan-car', { user: 'olga' })), { status: 403 })
  await assert.rejects(remove(request(olga, 'dan-car')), { status: 403 })
  await assert.rejects(change(request(sam, 'dan-car', { user: 'nobody' })), { status: 400 })
  await change(request(sam, 'dan-car', { user: 'omar' }))
  await remove(request(sam, 'olga-car'))
  const carsOf = (user: User) => routes['GET /devices'](request(user)).map(({ id }) => id)
  assert.deepEqual([carsOf(olga), carsOf(omar)], [[], ['dan-car', 'omar-car']])
})

for (const way of ['reassigned', 'removed and registered again']) {
  test(`hides the past of a car that was ${way} from its new owner`, async () => {
    const { routes } = startService()
    const id = 'olga-car'
    await routes['PATCH /devices/:id'](request(olga, id, { geofence: AREA }))
    if (way === 'reassigned') await routes['PATCH /devices/:id'](request(sam, id, { user: 'omar' }))
    else {
      await routes['DELETE /devices/:id'](request(sam, id))
      await routes['POST /devices'](request(sam, '', { id, model: 'Van', user: 'omar' }))
    }
    const seenBy = (user: User) =>
      [
        routes['GET /devices/:id/trips'](request(user, id)),
        routes['GET /devices/:id/alerts'](request(user, id)),
        routes['GET /devices/:id/speeds'](request(user, id)),
        ...Object.values(routes['GET /map'](request(user))).map((all) =>
          all.filter(({ car }) => car === id),
        ),
      ].map(({ length }) => length)
    assert.deepEqual(
      [seenBy(omar), seenBy(sam)],
      [
        [0, 0, 0, 0, 0],
        [1, 1, 1, 1, 1],
      ],
    )
    assert.equal(routes['GET /devices/:id'](request(omar, id)).geofence, undefined)
  })
}

test("hides a reading whose clock was ahead from the car's new owner", async () => {
  const { routes, latest, time } = startService()
  latest.set('olga-car', [readingAt(0, { time: time + 40 })])
  await routes['PATCH /devices/:id'](request(sam, 'olga-car', { user: 'omar' }))
  assert.deepEqual(routes['GET /devices/:id/speeds'](request(omar, 'olga-car')), [])
})

test('notes when a record in the topic gives a car to another user', () => {
  const driver = new TopologyTestDriver(buildValidDevices())
  const input = driver.createInputTopic('devices', Serdes.string, Serdes.json())
  const output = driver.createOutputTopic('devices-valid', Serdes.string, Serdes.json<Device>())
  const sinceAfter = (seconds: number, fields: Partial<Device> | null) => {
    input.pipeInput('car-01', fields && deviceOf(fields), seconds * 1000)
    return output.readValuesToList().at(-1)?.since
  }
  assert.equal(sinceAfter(10, { user: 'olga' }), undefined)
  assert.equal(sinceAfter(20, { user: 'olga', speedLimit: 30 }), undefined)
  assert.equal(sinceAfter(30, { user: 'omar' }), 31)
  assert.equal(sinceAfter(40, { user: 'omar', speedLimit: 30 }), 31)
  assert.equal(sinceAfter(50, { user: 'dan', since: 31 }), 51)
  assert.equal(sinceAfter(60, { user: 'olga', since: 100 }), 100)
  sinceAfter(110, null)
  assert.equal(sinceAfter(120, { user: 'omar' }), 121)
})

test('keeps a geofence until it is set to null, and rejects an invalid one', async () => {
  const { routes } = startService()
  const change = (body: Record<string, unknown>) =>
    routes['PATCH /devices/:id'](request(olga, 'dan-car', body))
  for (const geofence of [[], AREA.slice(0, 2), [...AREA, { lat: 91, lon: 0 }], 'home']) {
    await assert.rejects(change({ geofence }), { status: 400 })
  }
  await change({ geofence: AREA })
  assert.deepEqual((await change({ speedLimit: 30 })).geofence, AREA)
  assert.equal((await change({ geofence: null })).geofence, undefined)
})

test("lets the owner set a driver's speed limit, but not the driver", async () => {
  const { routes } = startService()
  const change = routes['PATCH /devices/:id']
  await change(request(olga, 'dan-car', { speedLimit: 30 }))
  await assert.rejects(change(request(dan, 'dan-car', { speedLimit: 130 })), { status: 403 })
  assert.equal(routes['GET /devices'](request(dan))[0]?.speedLimit, 30)
})

test('rejects a change or a removal that is based on an outdated version', async () => {
  const { routes } = startService()
  const [change, remove] = [routes['PATCH /devices/:id'], routes['DELETE /devices/:id']]
  const read = () => routes['GET /devices/:id'](request(sam, 'dan-car'))
  const basedOn = ({ version }: { version: string }, body = {}) => ({
    ...request(sam, 'dan-car', body),
    ifMatch: `"${version}"`,
  })
  const loaded = read()
  const changed = await change(basedOn(loaded, { user: 'omar', speedLimit: 20 }))
  for (const body of [{ user: 'dan' }, { speedLimit: 40 }]) {
    await assert.rejects(change(basedOn(loaded, body)), { status: 412 })
  }
  await assert.rejects(remove(basedOn(loaded)), { status: 412 })
  assert.deepEqual([read().user, read().speedLimit], ['omar', 20])
  await remove(basedOn(changed))
})

test('marks a deactivated car on the map', async () => {
  const { routes } = startService()
  await routes['PATCH /devices/:id'](request(olga, 'dan-car', { isActive: false }))
  assert.deepEqual(
    routes['GET /map'](request(olga)).cars.map(({ isActive }) => isActive),
    [false, true],
  )
})

test('takes a car off the map after two minutes without a reading', () => {
  const { routes, latest } = startService()
  latest.set('dan-car', [readingAt(0, { time: Date.now() / 1000 - 121 })])
  assert.deepEqual(routes['GET /map'](request(dan)).cars, [])
})

test('finds the latest alerts for the map without reading the whole history', (t) => {
  const { routes, write, time, alerts } = startService()
  const addAlerts = (ages: number[]) => {
    for (const age of ages) {
      write('alert-history', `dan-car/${time - age}/speeding`, { car: 'dan-car', time: time - age })
    }
  }
  const agesOnMap = () => routes['GET /map'](request(dan)).alerts.map((each) => time - each.time)
  const weeks = Array.from({ length: 100 }, (_, i) => (i + 1) * 7 * 86_400)
  addAlerts(weeks)
  assert.deepEqual(agesOnMap(), [0, ...weeks.slice(0, 11)])

  const seconds = Array.from({ length: 11 }, (_, i) => i + 1)
  addAlerts(seconds)
  const range = alerts.range.bind(alerts)
  let rowsRead = 0
  t.mock.method(alerts, 'range', (from: string, to: string) => {
    rowsRead += [...range(from, to)].length
    return range(from, to)
  })
  assert.deepEqual([agesOnMap(), rowsRead], [[0, ...seconds], 12])
})
