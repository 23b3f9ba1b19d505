// Simulates 50 cars driving through the city. The cars obey the rules except when the simulation injects an event, and
// the simulation records when each event must raise an alert.
import { seeded } from '../../lib/seeded.js'
import { BLOCK_M, COLUMNS, ROWS, toDegrees } from '../shared/city.js'

export const CARS = Array.from({ length: 50 }, (_, i) => `car-${String(i + 1).padStart(2, '0')}`)

/** The events that can be injected, and the speed that a car must reach for each. */
const PLANS = { speeding: 80, 'harsh braking': 45, 'sudden acceleration': 25, 'left the area': null, park: 0 }

const isCity = ([x, y]) => x >= 0 && x < COLUMNS && y >= 0 && y < ROWS
/** Returns whether an intersection is in the permitted area, which excludes the outer streets and the north-east. */
const isAllowed = ([x, y]) => x > 0 && x < COLUMNS - 1 && y > 0 && y < ROWS - 1 && !(x > 7 && y < 3)

/**
 * Simulates a car from the time `start`. For each second, yields the reading, the trip number and the types of alert
 * that are expected. Yields null while the car is parked.
 */
export function* drive(car, start) {
  const { below, next, pick } = seeded(CARS.indexOf(car) + 1)
  let from
  do from = [below(COLUMNS), below(ROWS)]
  while (!isAllowed(from))
  let to = from
  let metres = BLOCK_M // distance travelled since the last intersection
  let total = 10_000_000 + below(100_000_000)
  let [speed, cruise, trip] = [30, 40, 0]
  let planned = null
  let pause = 10 + below(60)
  let isOut = false
  for (let time = start; ; time++) {
    const alerts = []
    if (planned === null && pause-- === 0) planned = pick(Object.keys(PLANS))
    if (below(10) === 0) cruise = 25 + below(26)

    const goal = PLANS[planned] ?? cruise
    const jolt = { 'harsh braking': -20 - below(15), 'sudden acceleration': 16 + below(8) }[planned]
    if (jolt !== undefined && speed === goal) {
      speed += jolt
      alerts.push(planned)
    } else {
      const wasBelow = speed <= 60
      speed += Math.max(-6, Math.min(6, goal - speed))
      if (wasBelow && speed > 60) alerts.push('speeding')
    }

    total += speed / 3.6
    metres += speed / 3.6
    if (metres >= BLOCK_M) {
      metres -= BLOCK_M
      const [x, y] = to
      const ways = [
        [x + 1, y],
        [x - 1, y],
        [x, y + 1],
        [x, y - 1],
      ].filter(isCity)
      const back = String(from)
      const allowed = ways.filter((way) => isAllowed(way) && (String(way) !== back || !isAllowed(to)))
      from = to
      // A car that is meant to leave the area drives east until it crosses the border.
      to = planned === 'left the area' && !isOut ? ways[0] : pick(allowed)
    }
    const way = metres / BLOCK_M
    const wasOut = isOut
    isOut = !isAllowed(way > 0.5 ? to : from)
    if (isOut && !wasOut) alerts.push('left the area')

    const place = toDegrees([0, 1].map((axis) => from[axis] + (to[axis] - from[axis]) * way))
    const engine = { rpm: 800 + speed * 35 + below(100), coolant: 86 + Math.round(next() * 6) }
    yield { reading: { time, ...place, speed, ...engine, km: Math.floor(total / 100) / 10 }, trip, alerts }

    if (speed === 0) {
      for (let left = 35 + below(30); left > 0; left--, time++) yield null
      trip++
    }
    if (speed === 0 || alerts.includes(planned)) {
      planned = null
      pause = 40 + below(100)
    }
  }
}

/** Returns the steps of a car's first `seconds` seconds, without the time that it is parked. */
export function journey(car, start, seconds) {
  const driving = drive(car, start)
  return Array.from({ length: seconds }, () => driving.next().value).filter((step) => step !== null)
}
