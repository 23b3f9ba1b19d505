// What the example `vehicles` has to show without Mosquitto and InfluxDB, and after a restart.
import assert from 'node:assert/strict'
import { connectAsync } from 'mqtt'
import type { Page } from 'playwright-core'
import { Influx } from '../../../../examples/lib/influx-client.ts'
import { createClient } from '../../../../examples/lib/client.ts'
import { AREA } from '../../../../examples/vehicles/src/city.ts'
import { readClient } from '../../../../examples/vehicles/src/clients.ts'
import { kafkaOf } from '../../../../examples/vehicles/src/kafka.ts'
import { call, logIn } from '../../../../examples/vehicles/src/simulation/browser.ts'
import { programOutput } from '../../../support/program.ts'
import { eventually, type Run, type Story } from './run.ts'

const MARKUP = '<img src=x onerror=alert(1)>'
const FAMILY_CARS = ['car-01', 'car-02', 'car-03']
const PLAIN_LOGIN = /-u phones -P (\S+)/

/** The password of the phones in the copy's runs without Mosquitto. */
let phonesPassword = ''

export const story: Story = {
  notices: [/Using Samsa's MQTT port/, /time series is off, because InfluxDB is not installed/],

  async visit(page, run, inspect) {
    const password = await run.printed(/Password +(\S+)/)
    await logInOnPage(page, 'sam', password)
    await page.getByText('Cars: 50.').waitFor()
    await page.getByText('apt-get install -y influxdb').waitFor()
    await page.locator('.alerts a').first().waitFor({ timeout: 90_000 })
    await inspect('map')
    await page.getByRole('link', { name: 'Logs' }).click()
    await page.getByText('Log search is off.').waitFor()
    await page.getByRole('link', { name: 'Cars', exact: true }).click()
    await page.getByLabel('Device', { exact: true }).fill('car-51')
    await page.getByLabel('Model').fill(MARKUP)
    await page.getByRole('button', { name: 'Register' }).click()
    await page.getByText(MARKUP).waitFor()

    await page.getByRole('button', { name: 'Log out' }).click()
    await logInOnPage(page, 'olga', password)
    await page.getByRole('link', { name: 'car-01' }).waitFor()
    assert.deepEqual(await page.locator('td a').allTextContents(), FAMILY_CARS)
    await inspect('cars')
    await page.getByRole('link', { name: 'car-01' }).click()
    await page.getByText('Suggestions').waitFor()
    await inspect('car')
    await page.getByRole('link', { name: 'People' }).click()
    await page.getByText('Niederösterreich, Austria').first().waitFor()
    await inspect('people')

    await checkOwners(await signIn(run))
    await checkMqttPort(run)
  },

  async use(run, number) {
    const tokenOf = await signIn(run)
    const [ada, olga] = [await tokenOf('ada'), await tokenOf('olga')]
    if (number === 1) {
      phonesPassword = await run.printed(PLAIN_LOGIN)
      await call(olga, 'PATCH /devices/car-02', { speedLimit: 130 })
      await call(ada, 'PATCH /users/sam', { isActive: false })
    }
    const driver = { name: `run-${number}`, fullName: 'New', role: 'driver', place: 'AT' }
    assert.equal(
      (await call(olga, 'POST /users', { ...driver, password: 'their own' })).status,
      201,
    )
    await logIn('run-1', 'their own')
    const users = await get(ada, '/users')
    assert.equal(users.length, 6 + number)
    assert.equal(users.find(({ name }) => name === 'sam').isActive, false)
    assert.equal((await get(olga, '/devices'))[1].speedLimit, 130)

    const started = Date.now()
    await eventually(async () => {
      const { cars } = await get(ada, '/map')
      assert.ok(
        cars.filter(({ time }) => time > started + 3000).length >= 25,
        'the cars do not move',
      )
    })
    await checkOwners(tokenOf)
    if (number <= 3) await checkTopics(run, number === 3)

    const command = await run.printed(/npx (--no-install samsa consume .*)/)
    const words = [...command.replaceAll('"', '').split(' '), '--max=1']
    assert.match(await programOutput('npx', words, { cwd: run.cwd }), /"kind":/)
    if (number < 3) await checkMqttPort(run)
    else await checkPlainIsOff(run)
  },

  client(run) {
    process.env['KAFKA'] = `localhost:${run.env['KAFKA_PORT']}`
    return kafkaOf(readClient(`${run.cwd}/data/clients/admin.properties`))
  },

  async checkKept(run) {
    const ada = await (await signIn(run))('ada')
    await call(ada, 'PATCH /devices/car-01', { geofence: AREA.slice(0, 3), speedLimit: 70 })
    await call(ada, 'PATCH /devices/car-02', { user: 'omar' })
    await call(ada, 'DELETE /devices/car-03')
    const devicesOf = async (token: string) =>
      (await get(token, '/devices')).map((device) => ({ ...device, health: null, suggestions: [] }))
    const before = await devicesOf(ada)
    assert.equal(before.length, 49)
    return async (later) => {
      const [token, started] = [await (await signIn(later))('ada'), Date.now()]
      assert.deepEqual(await devicesOf(token), before)
      await eventually(async () => {
        const moving = (await get(token, '/map')).cars.filter(({ time }) => time > started)
        assert.ok(moving.length >= 25, 'the intake has lost the devices')
      })
    }
  },
}

export async function logInOnPage(page: Page, name: string, password: string): Promise<void> {
  await page.getByLabel('User name').fill(name)
  await page.getByLabel('Password').fill(password)
  await page.getByRole('button', { name: 'Log in' }).click()
}

/** Returns a function that gets a user's token with the printed password. */
async function signIn(run: Run): Promise<(name: string) => Promise<string>> {
  process.env['PAGE_URL'] = await run.printed(/Open +(\S+)/)
  process.env['LOGIN_URL'] = `http://localhost:${run.env['LOGIN_PORT']}`
  const password = await run.printed(/Password +(\S+)/)
  return (name) => logIn(name, password)
}

async function get(token: string, path: string) {
  const { status, value } = await call(token, `GET ${path}`)
  assert.equal(status, 200)
  return JSON.parse(JSON.stringify(value))
}

async function checkOwners(tokenOf: (name: string) => Promise<string>): Promise<void> {
  const [olga, omar] = [await tokenOf('olga'), await tokenOf('omar')]
  const carsOf = async (token: string) => (await get(token, '/map')).cars.map(({ car }) => car)
  await eventually(async () => assert.deepEqual(await carsOf(olga), FAMILY_CARS))
  const others = await carsOf(omar)
  assert.ok(
    others.length > 0 && FAMILY_CARS.every((car) => !others.includes(car)),
    `omar sees ${others}`,
  )
  assert.equal((await call(omar, 'GET /devices/car-01/trips')).status, 404)
}

/** Only a client with a login gets in, and a phone cannot pose as a car. */
async function checkMqttPort(run: Run): Promise<void> {
  const url = `mqtt://localhost:${run.env['MQTT_PORT']}`
  const options = { protocolVersion: 5, reconnectPeriod: 0 } as const
  await assert.rejects(connectAsync(url, options), /Not authorized/)
  const login = { username: 'phones', password: await run.printed(PLAIN_LOGIN) }
  const phone = await connectAsync(url, { ...options, ...login })
  const topics: string[] = []
  phone.on('message', (topic) => topics.push(topic))
  await phone.subscribeAsync('#', { qos: 1 })
  await eventually(() => assert.notEqual(topics.length, 0))
  for (const topic of topics) assert.match(topic, /^drivers\//)
  await assert.rejects(phone.publishAsync('vehicles/car-01/obd', '{}', { qos: 1 }), /authorized/)
  await phone.endAsync()
}

async function checkPlainIsOff(run: Run): Promise<void> {
  const sasl = { mechanism: 'plain', username: 'phones', password: phonesPassword } as const
  const broker = `localhost:${run.env['KAFKA_PORT']}`
  const admin = createClient(broker, { sasl, retry: { retries: 0 } }).admin()
  await assert.rejects(admin.connect(), /mechanism/i)
  await admin.disconnect()
  await run.warned(/WARN .*"PLAIN", which is not enabled/)
}

/** Checks the records of all runs so far. */
async function checkTopics(run: Run, hasInflux: boolean): Promise<void> {
  const read = (topic: string, ...options: string[]) =>
    run.records(topic, `--command-config=${run.cwd}/data/clients/admin.properties`, ...options)
  const registry = `--schema-registry=http://127.0.0.1:${run.env['REGISTRY_PORT']}`
  const readings = await read('readings', registry)
  const last = new Map()
  for (const { key, value } of readings) {
    const before = last.get(key) ?? value
    assert.ok(value.km >= before.km && value.km < before.km + 1, `the odometer of ${key} jumped`)
    last.set(key, value)
  }
  const refused = await read('refused')
  assert.deepEqual(refused, [])
  assert.equal((await read('checkups', registry)).length, 50 * 200)

  const lines = await read('logs')
  const texts = new Map()
  for (const { key, value } of lines) {
    const { run: id, position, text } = JSON.parse(value)
    const place = `${id}/${key}/${position}`
    assert.equal(texts.get(place) ?? text, text)
    texts.set(place, text)
  }

  if (!hasInflux) return
  const influx = new Influx(`http://127.0.0.1:${run.env['INFLUX_PORT']}`, 'vehicles')
  const [{ key }] = readings
  const own = readings.filter((record) => record.key === key)
  const end = own.at(-1).value.time
  const query = `select count(speed) from reading where car = $car and time <= ${end}s`
  await eventually(async () => {
    const [row] = await influx.query(query, { car: key })
    assert.equal(row?.['count'], own.length)
  })
}
