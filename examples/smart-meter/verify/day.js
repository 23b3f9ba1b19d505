// `day.js MIDNIGHT PART` prints the messages of three meters for the first (0) or second (1) half of a day, with faults.
// It shares no code with the example, so the expected totals are independent of it.
import { isMain } from '../../lib/is-main.js'
import { seeded } from '../../lib/seeded.js'

export const METERS = ['90296857', '90296858', '90311200']
export const QUARTER_S = 900
export const DAY_S = 86_400
const APPLIANCES = [
  { watts: 1980, minutes: 3 },
  { watts: 2160, minutes: 30 },
  { watts: 540, minutes: 90 },
  { watts: 180, minutes: 120 },
]

/** Yields a household's reading for every minute: the energy counter, and the power used during the next minute. */
function* household(name, midnight) {
  const { below, pick } = seeded(Number(name))
  let running = []
  let energy = 80_000 + below(10_000)
  // Offset each meter by 20 seconds, because real meters do not send at the same moment or exactly on the minute.
  for (let time = midnight + METERS.indexOf(name) * 20; ; time += 60) {
    const hour = ((time - midnight) / 3600) % 24
    if (below(60) < (hour < 6 ? 0 : hour < 17 ? 2 : 4)) running.push({ ...pick(APPLIANCES) })
    running = running.filter((each) => each.minutes-- > 0)
    const watts = running.reduce((sum, each) => sum + each.watts, 180)
    yield { name, time, energy, watts, uptime: time - midnight }
    energy += watts / 60
  }
}

function message({ name, time, energy, watts, uptime }) {
  const at = (value) => ({ value, time })
  const counters = { '1-0:1.8.0': at(energy), '1-0:2.8.0': at(0), '1-0:1.7.0': at(watts), '1-0:2.7.0': at(0) }
  return JSON.stringify({ ...counters, api_version: 'v1', name, sma_time: uptime })
}

/**
 * Returns the messages for half a day. Some readings in the middle of an interval are dropped, some are duplicated, and
 * some are followed by a truncated copy.
 */
export function messages(midnight, part) {
  const { below } = seeded(part)
  const [from, to] = [midnight + (part * DAY_S) / 2, midnight + ((part + 1) * DAY_S) / 2]
  const all = METERS.flatMap((name) => [...until(to, household(name, midnight))])
  const lines = []
  const truncated = []
  for (const reading of all.toSorted((a, b) => a.time - b.time)) {
    if (reading.time < from) continue
    const line = message(reading)
    const minute = Math.floor((reading.time % QUARTER_S) / 60)
    if (minute > 2 && minute < 12 && below(20) === 0) continue
    lines.push(line)
    if (below(50) === 0) lines.push(line)
    if (below(100) > 0) continue
    truncated.push(line.slice(0, 60))
    lines.push(truncated.at(-1))
  }
  return { lines, truncated }
}

/**
 * Returns the true consumption in Wh for each complete 15-minute interval, computed from the power instead of the
 * counters.
 */
export function used(name, midnight, part) {
  const quarters = new Map()
  const readings = [...until(midnight + ((part + 1) * DAY_S) / 2, household(name, midnight))]
  for (const { time, watts } of readings) {
    for (let second = time; second < time + 60; second += 20) {
      const quarter = second - (second % QUARTER_S)
      quarters.set(quarter, (quarters.get(quarter) ?? 0) + watts / 180)
    }
  }
  const [first, last] = [readings[0].time, readings.at(-1).time]
  return [...quarters].filter(([quarter]) => first <= quarter && quarter + QUARTER_S <= last)
}

function* until(end, readings) {
  for (const reading of readings) {
    if (reading.time >= end) return
    yield reading
  }
}

if (isMain(import.meta)) {
  const [midnight, part] = process.argv.slice(2).map(Number)
  console.log(messages(midnight, part).lines.join('\n'))
}
