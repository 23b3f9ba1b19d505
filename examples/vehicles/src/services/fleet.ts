// Simulates the cars. They send the checkups of the past months, and then a reading per second and
// a checkup per day. A file remembers where they are, so that the next run continues from there.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { seededRandom } from '../../../lib/random.ts'
import { handleExit, logWarning } from '../../../lib/service.ts'
import { DAY_S, encodeReading } from '../obd.ts'
import { setting } from '../settings.ts'
import { connectCar } from '../simulation/device.ts'
import { advance, CARS, type CarState, createCar } from '../simulation/driving.ts'
import { checkupsOf, PAST_DAYS } from '../simulation/wear.ts'

interface Fleet {
  /** The second of the latest readings. */
  time: number
  /** The time of each car's first checkup. */
  firstCheckup: number
  cars: Record<string, { driving: CarState; sentCheckups: number }>
}

handleExit()
const file = setting('FLEET_FILE')
const now = () => Math.floor(Date.now() / 1000)
const fleet: Fleet = existsSync(file)
  ? (JSON.parse(readFileSync(file, 'utf8')) as Fleet)
  : { time: 0, firstCheckup: now() - (PAST_DAYS - 1) * DAY_S, cars: {} }
// With the time as the seed, no run repeats the events of an earlier one.
const random = seededRandom(now())
console.log('The simulation is running')

const cars = await Promise.all(
  CARS.map(async (id) => ({
    id,
    state: (fleet.cars[id] ??= { driving: createCar(random), sentCheckups: 0 }),
    device: await connectCar(setting('MQTT_URL'), id),
  })),
)
if (fleet.time > now()) {
  logWarning(`The clock was set back. The cars wait for ${fleet.time - now()} s to catch up.`)
}

for (;;) {
  await sleep(Math.max(0, (fleet.time + 1) * 1000 - Date.now()))
  fleet.time = Math.max(fleet.time + 1, now())
  const steps = cars.map(({ state }) => advance(state.driving, fleet.time, random))
  // The file is written first. A crash can then lose a reading, but cannot turn an odometer back.
  writeFileSync(`${file}.new`, JSON.stringify(fleet), { flush: true })
  renameSync(`${file}.new`, file)

  const days = Math.floor((fleet.time - fleet.firstCheckup) / DAY_S) + 1
  await Promise.all(
    cars.map(async ({ id, state, device }, i) => {
      const step = steps[i]
      if (step) await device.send('obd', [encodeReading(step.reading)])
      if (state.sentCheckups >= days) return
      // After a crash, these checkups may be sent again. The intake refuses the duplicates.
      const due = checkupsOf(id, fleet.firstCheckup, days).slice(state.sentCheckups)
      const messages = due.map(({ checkup }) => checkup)
      await device.send('checkup', messages)
      state.sentCheckups = days
    }),
  )
}
