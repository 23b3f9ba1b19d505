// Simulates the cars' wear. Each car has its own usage pattern, which changes occasionally, and
// some cars develop a leak. The simulation records the day on which each piece of advice is due,
// and the owner follows the advice a few days later.
import { seededRandom } from '../../../lib/random.ts'
import { type Checkup, DAY_S } from '../obd.ts'
import { CARS } from './driving.ts'

/** The cars have this many days of checkups when the example starts for the first time. */
export const PAST_DAYS = 200

/** How each problem shows in a checkup, and the state of the parts after its repair. */
const PROBLEMS: { kind: string; shows: (checkup: Checkup) => boolean; repaired: object }[] = [
  { kind: 'change oil', shows: ({ oilLife }) => oilLife <= 10, repaired: { oil: 100 } },
  { kind: 'check oil', shows: ({ oilLevel }) => oilLevel < 25, repaired: { level: 100 } },
  {
    kind: 'check tyres',
    shows: ({ tyres }) => tyres[1]! < 1.9,
    repaired: { tyre: 2.4, tyreLeak: 0 },
  },
  {
    kind: 'top up coolant',
    shows: ({ coolantLevel }) => coolantLevel < 50,
    repaired: { coolant: 100, coolantLeak: 0 },
  },
]

export interface Day {
  checkup: Checkup
  /** The advice that this checkup must trigger. */
  advice: string[]
}

/** Returns a car's daily checkups from the time `first`. More days do not change earlier ones. */
export function checkupsOf(car: string, first: number, days: number): Day[] {
  const { below, next } = seededRandom(1000 + CARS.indexOf(car))
  const between = (low: number, high: number) => low + next() * (high - low)
  const sensor = (value: number, noise: number) =>
    Number((value + between(-noise, noise)).toFixed(2))
  const oilKm = between(7000, 13_000)
  const oilUsePerKm = between(0.001, 0.008)
  const weekendFactor = between(0.2, 1.6)
  let kmPerDay = between(50, 200)
  const parts = {
    oil: between(40, 100),
    level: between(60, 100),
    tyre: between(2.2, 2.4),
    coolant: between(80, 100),
    tyreLeak: 0,
    coolantLeak: 0,
  }
  /** The day of the repair for each piece of open advice. */
  const appointments = new Map<string, number>()

  return Array.from({ length: days }, (_, day) => {
    if (below(90) === 0) kmPerDay = between(50, 200)
    if (below(300) === 0) parts.tyreLeak = between(0.02, 0.06)
    if (below(300) === 0) parts.coolantLeak = between(1, 4)
    const km = kmPerDay * (day % 7 >= 5 ? weekendFactor : 1) * between(0.3, 1.7)
    parts.oil = Math.max(0, parts.oil - (100 * km) / oilKm)
    parts.level -= km * oilUsePerKm
    parts.tyre -= 0.001 + parts.tyreLeak
    parts.coolant -= 0.03 + parts.coolantLeak
    for (const { kind, repaired } of PROBLEMS) {
      if (appointments.get(kind) !== day) continue
      Object.assign(parts, repaired)
      appointments.delete(kind)
    }

    const checkup = {
      time: first + day * DAY_S,
      oilLife: sensor(parts.oil, 0),
      oilLevel: sensor(parts.level, 2),
      coolantLevel: sensor(parts.coolant, 2),
      tyres: [2.4, parts.tyre, 2.4, 2.4].map((bar) => sensor(bar, 0.04)),
    }
    const found = PROBLEMS.filter(({ kind, shows }) => shows(checkup) && !appointments.has(kind))
    for (const { kind } of found) appointments.set(kind, day + 2 + below(9))
    return { checkup, advice: found.map(({ kind }) => kind) }
  })
}
