// Simulates cars that drive through the city. They obey the rules except when the simulation
// injects an event, and the simulation records when each event must raise an alert.
import { type Random, seededRandom } from '../../../lib/random.ts'
import { BLOCK_M, COLUMNS, type GridPoint, ROWS, toDegrees } from '../city.ts'
import type { Reading } from '../obd.ts'

export const CARS = Array.from({ length: 50 }, (_, i) => `car-${String(i + 1).padStart(2, '0')}`)

/** The events that can be injected, and the speed that a car must reach for each. */
const PLANS = {
  speeding: 80,
  'harsh braking': 45,
  'sudden acceleration': 25,
  'left the area': null,
  park: 0,
}
type Plan = keyof typeof PLANS

/** Everything that a car needs to continue its journey. It can be stored as JSON. */
export interface CarState {
  from: GridPoint
  to: GridPoint
  /** The distance from the last intersection. */
  metres: number
  odometerM: number
  speed: number
  cruisingSpeed: number
  trip: number
  plan: Plan | null
  secondsToNextPlan: number
  secondsParked: number
  isOutside: boolean
}

export interface Step {
  reading: Reading
  trip: number
  /** The alerts that this reading must raise. */
  alerts: Plan[]
}

export function createCar({ below }: Random): CarState {
  let from: GridPoint
  do from = [below(COLUMNS), below(ROWS)]
  while (!isAllowed(from))
  return {
    from,
    to: from,
    metres: BLOCK_M,
    odometerM: 10_000_000 + below(100_000_000),
    speed: 30,
    cruisingSpeed: 40,
    trip: 0,
    plan: null,
    secondsToNextPlan: 10 + below(60),
    secondsParked: 0,
    isOutside: false,
  }
}

/** Moves the car by one second. Returns null while it is parked. */
export function advance(car: CarState, time: number, random: Random): Step | null {
  const { below, next, pick } = random
  if (car.secondsParked > 0) {
    car.secondsParked--
    return null
  }
  if (car.plan === null && car.secondsToNextPlan-- === 0) {
    car.plan = pick(Object.keys(PLANS) as Plan[])
  }
  const alerts = [...changeSpeed(car, random), ...move(car, random)]

  const { from, to, speed, trip } = car
  const along = (axis: 0 | 1) => from[axis] + (to[axis] - from[axis]) * (car.metres / BLOCK_M)
  const reading = {
    time,
    ...toDegrees([along(0), along(1)]),
    speed,
    rpm: 800 + speed * 35 + below(100),
    coolant: 86 + Math.round(next() * 6),
    km: Math.floor(car.odometerM / 100) / 10,
  }

  if (speed === 0) {
    car.secondsParked = 35 + below(30)
    car.trip++
  }
  if (speed === 0 || alerts.some((alert) => alert === car.plan)) {
    car.plan = null
    car.secondsToNextPlan = 40 + below(100)
  }
  return { reading, trip, alerts }
}

/** Returns the steps of a car's first `seconds` seconds, which are the same in every call. */
export function journey(id: string, start: number, seconds: number): Step[] {
  const random = seededRandom(CARS.indexOf(id) + 1)
  const car = createCar(random)
  const steps = Array.from({ length: seconds }, (_, i) => advance(car, start + i, random))
  return steps.filter((step) => step !== null)
}

/** Returns the alerts that the change must raise. */
function changeSpeed(car: CarState, { below }: Random): Plan[] {
  if (below(10) === 0) car.cruisingSpeed = 25 + below(26)
  const { plan, speed } = car
  const goal = (plan && PLANS[plan]) ?? car.cruisingSpeed
  const braking = -20 - below(15)
  const acceleration = 16 + below(8)
  if (speed === goal && (plan === 'harsh braking' || plan === 'sudden acceleration')) {
    car.speed += plan === 'harsh braking' ? braking : acceleration
    return [plan]
  }
  car.speed += Math.max(-6, Math.min(6, goal - speed))
  return speed <= 60 && car.speed > 60 ? ['speeding'] : []
}

/** Returns the alerts that the new position must raise. */
function move(car: CarState, random: Random): Plan[] {
  car.odometerM += car.speed / 3.6
  car.metres += car.speed / 3.6
  if (car.metres >= BLOCK_M) {
    const next = chooseWay(car, random)
    car.metres -= BLOCK_M
    car.from = car.to
    car.to = next
  }
  const wasOutside = car.isOutside
  car.isOutside = !isAllowed(car.metres > BLOCK_M / 2 ? car.to : car.from)
  return car.isOutside && !wasOutside ? ['left the area'] : []
}

function chooseWay({ from, to, plan, isOutside }: CarState, { pick }: Random): GridPoint {
  const [x, y] = to
  // A car that is meant to leave the area drives east until it crosses the border.
  if (plan === 'left the area' && !isOutside) return [x + 1, y]
  const ways: GridPoint[] = [
    [x + 1, y],
    [x - 1, y],
    [x, y + 1],
    [x, y - 1],
  ]
  const isBack = (way: GridPoint) => way[0] === from[0] && way[1] === from[1]
  return pick(ways.filter((way) => isAllowed(way) && (!isBack(way) || !isAllowed(to))))
}

/** The permitted area excludes the outer streets and the north-east. */
function isAllowed([x, y]: GridPoint): boolean {
  return x > 0 && x < COLUMNS - 1 && y > 0 && y < ROWS - 1 && !(x > 7 && y < 3)
}
