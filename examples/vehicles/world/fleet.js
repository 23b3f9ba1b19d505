// Simulates the cars' devices, each with its own MQTT connection. When run as a program, it sends the checkups of the
// past months, and then one reading per second for each moving car until it is stopped.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { isMain } from '../../lib/is-main.js'
import { encodeReading } from '../shared/obd.js'
import { CARS, drive } from './driving.js'
import { past } from './wear.js'

/** Starts an MQTT client for `obd` or `checkup` messages. It publishes each input line as one message. */
function connect(car, kind) {
  const options = ['-h', '127.0.0.1', '-p', process.env.MQTT_PORT, '-i', `${car}-${kind}`, '-q', '1', '-l']
  return spawn('mosquitto_pub', [...options, '-t', `vehicles/${car}/${kind}`], {
    stdio: ['pipe', 'inherit', 'inherit'],
  })
}
const toLine = (message) => `${JSON.stringify(message)}\n`

export async function sendAtOnce(car, kind, messages) {
  const client = connect(car, kind)
  client.stdin.end(messages.map(toLine).join(''))
  const [code] = await once(client, 'exit')
  if (code !== 0) throw new Error(`${car} could not publish its messages`)
}

export const sendPast = (end) =>
  Promise.all(
    CARS.map((car) =>
      sendAtOnce(
        car,
        'checkup',
        past(car, end).map(({ checkup }) => checkup),
      ),
    ),
  )

if (isMain(import.meta)) {
  await sendPast(Math.floor(Date.now() / 1000))
  const now = Math.floor(Date.now() / 1000)
  const cars = CARS.map((car) => ({ client: connect(car, 'obd'), driving: drive(car, now) }))
  for (let second = now; ; second++) {
    for (const { client, driving } of cars) {
      const step = driving.next().value
      if (step !== null) client.stdin.write(toLine(encodeReading(step.reading)))
    }
    await sleep(Math.max(0, (second + 1) * 1000 - Date.now()))
  }
}
