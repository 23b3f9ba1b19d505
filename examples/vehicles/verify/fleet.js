// Sends five minutes of driving and 200 days of wear all at once. The services must detect every event that the
// simulation injected, and nothing else.
import { appendFileSync, readFileSync } from 'node:fs'
import { connectAsync } from 'mqtt'
import { check } from '../../lib/checks.js'
import { DAY_S, encodeReading } from '../src/obd.ts'
import { CARS, journey } from '../src/simulation/driving.ts'
import { checkupsOf, PAST_DAYS } from '../src/simulation/wear.ts'
import { checkNow, get, query, readRecords, sendAtOnce, sorted } from './tools.js'

const PHONES_LOG = `${process.env.LOG_DIRECTORY}/phones.log`

const describe = (car, { kind, time }) => `${kind}: ${car} at ${time}`
const kindsOf = (events) => sorted([...new Set(events.map((event) => event.split(':')[0]))])

/** Checks the readings, alerts and trips. Returns the injected alerts. */
export async function checkDriving({ sam }, start, seconds) {
  const cars = CARS.map((car) => ({ car, steps: journey(car, start, seconds) }))
  await Promise.all(
    cars.map(({ car, steps }) =>
      sendAtOnce(
        car,
        'obd',
        steps.map(({ reading }) => encodeReading(reading)),
      ),
    ),
  )

  const count = async () => (await query('select count(speed) from reading'))[0]?.count
  await check('every reading is in InfluxDB', count, cars.flatMap(({ steps }) => steps).length)
  const place = (car, { lat, lon, speed }) => ({ car, lat, lon, speed })
  const places = async () =>
    (await query('select last(lat) as lat, lon, speed from reading group by car')).map((row) => place(row.car, row))
  await check(
    'every car has the correct final position',
    places,
    cars.map(({ car, steps }) => place(car, steps.at(-1).reading)),
  )

  const [{ key, value, valueSchema }] = await readRecords(
    'readings',
    '--max',
    '1',
    '--schema-registry',
    process.env.REGISTRY_URL,
  )
  const sent = cars.find(({ car }) => car === key).steps[0].reading
  await checkNow(
    'a reading is Avro, with the values that were sent',
    [valueSchema.name, value],
    ['vehicles.Reading', sent],
  )

  const injected = sorted(
    cars.flatMap(({ car, steps }) =>
      steps.flatMap(({ reading: { time }, alerts }) => alerts.map((kind) => describe(car, { kind, time }))),
    ),
  )
  await checkNow('each kind of alert is injected', kindsOf(injected), [
    'harsh braking',
    'left the area',
    'speeding',
    'sudden acceleration',
  ])
  const stored = async () =>
    sorted(
      (await query('select car, kind, speed from alert')).map(({ car, kind, time }) =>
        describe(car, { kind, time: time / 1000 }),
      ),
    )
  await check(`InfluxDB has all ${injected.length} alerts, and no other`, stored, injected)
  const history = (what) => Promise.all(CARS.map((car) => get(sam, `/devices/${car}/${what}`)))
  const alerts = async () => sorted((await history('alerts')).flat().map((alert) => describe(alert.car, alert)))
  await check('each device has its alerts', alerts, injected)

  const trips = cars.map(({ steps }) => tripsOf(steps))
  await checkNow('some cars have parked in between', trips.flat().length > CARS.length, true)
  await check('each device has its trips', () => history('trips'), trips)
  return injected
}

function tripsOf(steps) {
  return [...new Set(steps.map(({ trip }) => trip))].map((number) => {
    const readings = steps.filter(({ trip }) => trip === number).map(({ reading }) => reading)
    const [first, last] = [readings[0], readings.at(-1)]
    const topSpeed = Math.max(...readings.map(({ speed }) => speed))
    return {
      time: first.time,
      seconds: last.time - first.time,
      km: Math.round((last.km - first.km) * 10) / 10,
      topSpeed,
    }
  })
}

/** Checks the maintenance advice and the predictions. Returns the expected advice. */
export async function checkHealth({ sam }, end) {
  const pasts = new Map(CARS.map((car) => [car, checkupsOf(car, end - (PAST_DAYS - 1) * DAY_S, PAST_DAYS)]))
  await Promise.all(CARS.map((car) => sendAtOnce(car, 'checkup', pasts.get(car).map(({ checkup }) => checkup))))
  const latest = async () => (await get(sam, '/devices')).map(({ health }) => [health?.time, health?.oilLife])
  await check(
    'each device has its last checkup',
    latest,
    CARS.map((car) => [end, pasts.get(car).at(-1).checkup.oilLife]),
  )

  const injected = sorted(
    CARS.flatMap((car) =>
      pasts.get(car).flatMap(({ checkup: { time }, advice }) => advice.map((kind) => describe(car, { kind, time }))),
    ),
  )
  await checkNow('each kind of advice is injected', kindsOf(injected), [
    'change oil',
    'check oil',
    'check tyres',
    'top up coolant',
  ])
  const given = async () =>
    sorted((await readRecords('advice')).map(({ key, value }) => describe(key, JSON.parse(value))))
  await check(`all ${injected.length} pieces of advice, each on its day, and no other`, given, injected)

  // Recompute the errors, using the true oil change dates from the simulation.
  const predictions = (await readRecords('predictions')).map(({ key, value }) => {
    const { time, predicted } = JSON.parse(value)
    const due = pasts
      .get(key.split('/')[0])
      .find(({ checkup, advice }) => checkup.time > time && advice.includes('change oil'))
    return { predicted, truth: (due.checkup.time - time) / DAY_S }
  })
  const errorOf = (guess) =>
    predictions.reduce((sum, each) => sum + Math.abs(guess(each) - each.truth), 0) / predictions.length
  const ofConstants = Array.from({ length: 200 }, (_, days) => errorOf(() => days))
  const rounded = ({ count, error, errorOfConstant }) => [count, error?.toFixed(1), errorOfConstant?.toFixed(1)]
  const truth = {
    count: predictions.length,
    error: errorOf(({ predicted }) => predicted),
    errorOfConstant: Math.min(...ofConstants),
  }
  const [count, error, ofConstant] = await check(
    'the reported errors are correct',
    async () => rounded(await get(sam, '/accuracy')),
    rounded(truth),
  )
  await checkNow('the prediction beats every constant', truth, () => count > 500 && truth.error < truth.errorOfConstant)
  console.log(`Days to the next oil change, mean error of ${count} predictions: ${error}`)
  console.log(`Mean error of the best constant estimate, "${(await get(sam, '/accuracy')).constant} days": ${ofConstant}`)
  return injected
}

/** Logs the notifications that the drivers' phones receive. */
export async function subscribePhones() {
  appendFileSync(PHONES_LOG, '')
  const phones = await connectAsync(process.env.MQTT_URL, { clientId: 'phones' })
  phones.on('message', (topic, payload) => appendFileSync(PHONES_LOG, `${topic} ${payload}\n`))
  await phones.subscribeAsync('drivers/#', { qos: 1 })
}

export async function checkNotifications(events) {
  const onPhones = () => {
    const lines = readFileSync(PHONES_LOG, 'utf8').split('\n').slice(0, -1)
    const messages = lines.map((line) => /^drivers\/(\S+) (.*)/.exec(line))
    return sorted(messages.map(([, car, text]) => describe(car, JSON.parse(text))))
  }
  await check('each alert and each piece of advice produces one notification', onPhones, sorted(events))
}
