// In how many days a car needs new oil, from how it has been used; and how wrong that turns out to be.
import { DAY_S } from '../shared/obd.js'

export const OIL_DUE_PERCENT = 10
/** A day counts so much less with each day after it, because habits change. */
const FADING = 0.95
const LEAST_DAYS = 5

export const NO_USE = { worn: 0, days: 0 }

/** Oil life that was used up, and the days that it took. The day of an oil change says nothing. */
export function learn(use, last, now) {
  if (now.oilLife > last.oilLife) return use
  const days = (now.time - last.time) / DAY_S
  const fading = FADING ** days
  return { worn: use.worn * fading + last.oilLife - now.oilLife, days: use.days * fading + days }
}

/** null while too little is known. */
export function daysToOilChange({ worn, days }, { oilLife }) {
  if (days < LEAST_DAYS || worn === 0) return null
  return Math.max(0, Math.ceil((oilLife - OIL_DUE_PERCENT) / (worn / days)))
}

/** Mean errors in days. The constant is the best that there is, chosen afterwards: the median of the true values. */
export function accuracyOf(predictions) {
  const count = predictions.length
  if (count === 0) return { count }
  const constant = predictions.map(({ actual }) => actual).toSorted((a, b) => a - b)[Math.floor(count / 2)]
  const errorOf = (guess) => predictions.reduce((sum, each) => sum + Math.abs(guess(each) - each.actual), 0) / count
  return { count, error: errorOf(({ predicted }) => predicted), constant, errorOfConstant: errorOf(() => constant) }
}
