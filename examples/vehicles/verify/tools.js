// Helpers shared by this example's checks.
import { check } from '../../lib/checks.js'
import { Influx } from '../../lib/influx-client.ts'
import { samsa } from '../../lib/samsa.js'
import { call } from '../src/simulation/browser.ts'
import { connectCar } from '../src/simulation/device.ts'

/** Checks a value once without retrying, for results that must be correct immediately, such as a rejected request. */
export const checkNow = (what, found, expected) => check(what, () => found, expected, 0)

export const get = async (token, path) => (await call(token, `GET ${path}`)).value

export const query = (text) => Influx.fromEnvironment().query(text)

export async function sendAtOnce(car, kind, messages) {
  const device = await connectCar(process.env.MQTT_URL, car)
  await device.send(kind, messages)
  await device.disconnect()
}

export const readRecords = (topic, ...options) =>
  samsa(
    'consume',
    topic,
    '--from-beginning',
    '--committed',
    '--command-config',
    process.env.CLIENT_PROPERTIES,
    ...options,
  )

export const sorted = (texts) => texts.toSorted((a, b) => a.localeCompare(b))
