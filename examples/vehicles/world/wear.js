// Simulates the cars' wear over the past months. Each car has its own usage pattern, which changes occasionally, and
// some cars develop a leak. The simulation records the day on which each piece of advice is due, and the owner follows
// the advice a few days later.
import { seeded } from '../../lib/seeded.js'
import { DAY_S } from '../shared/obd.js'
import { CARS } from './driving.js'

const DAYS = 200

/** Returns a car's daily checkups up to the time `end`, each with the types of advice that it must trigger. */
export function past(car, end) {
  const { below, next } = seeded(1000 + CARS.indexOf(car))
  const between = (low, high) => low + next() * (high - low)
  const sensor = (value, noise) => Number((value + between(-noise, noise)).toFixed(2))
  const [oilKm, oilUsePerKm, weekend] = [between(7000, 13_000), between(0.001, 0.008), between(0.2, 1.6)]
  let kmPerDay = between(50, 200)
  const parts = { oil: between(40, 100), level: between(60, 100), tyre: between(2.2, 2.4), coolant: between(80, 100) }
  const leaks = { tyre: 0, coolant: 0 }
  const REPAIRS = {
    'change oil': () => (parts.oil = 100),
    'check oil': () => (parts.level = 100),
    'check tyres': () => ([parts.tyre, leaks.tyre] = [2.4, 0]),
    'top up coolant': () => ([parts.coolant, leaks.coolant] = [100, 0]),
  }
  /** Maps each type of active advice to the day of its repair. */
  const appointments = new Map()

  return Array.from({ length: DAYS }, (_, day) => {
    if (below(90) === 0) kmPerDay = between(50, 200)
    if (below(300) === 0) leaks.tyre = between(0.02, 0.06)
    if (below(300) === 0) leaks.coolant = between(1, 4)
    const km = kmPerDay * (day % 7 >= 5 ? weekend : 1) * between(0.3, 1.7)
    parts.oil = Math.max(0, parts.oil - (100 * km) / oilKm)
    parts.level -= km * oilUsePerKm
    parts.tyre -= 0.001 + leaks.tyre
    parts.coolant -= 0.03 + leaks.coolant
    for (const [kind, when] of appointments) if (when === day && appointments.delete(kind)) REPAIRS[kind]()

    const checkup = {
      time: end - (DAYS - 1 - day) * DAY_S,
      oilLife: sensor(parts.oil, 0),
      oilLevel: sensor(parts.level, 2),
      coolantLevel: sensor(parts.coolant, 2),
      tyres: [2.4, parts.tyre, 2.4, 2.4].map((bar) => sensor(bar, 0.04)),
    }
    const needs = {
      'change oil': checkup.oilLife <= 10,
      'check oil': checkup.oilLevel < 25,
      'check tyres': checkup.tyres[1] < 1.9,
      'top up coolant': checkup.coolantLevel < 50,
    }
    const advice = Object.keys(needs).filter((kind) => needs[kind] && !appointments.has(kind))
    for (const kind of advice) appointments.set(kind, day + 2 + below(9))
    return { checkup, advice }
  })
}
