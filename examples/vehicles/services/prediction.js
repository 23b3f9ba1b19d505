// Predicts the days until a car needs an oil change from its recent use, and measures the error of past predictions.
import { DAY_S } from '../shared/obd.js'

export const OIL_DUE_PERCENT = 10
/** A day's weight is multiplied by this factor for every later day, because driving habits change. */
const DECAY = 0.95
const MIN_DAYS = 5

export const NO_USE = { worn: 0, days: 0 }

/** Updates the weighted totals of oil life consumed and days elapsed. The day of an oil change is ignored. */
export function learn(use, last, now) {
  if (now.oilLife > last.oilLife) return use
  const days = (now.time - last.time) / DAY_S
  const decay = DECAY ** days
  return { worn: use.worn * decay + last.oilLife - now.oilLife, days: use.days * decay + days }
}

/** Returns the predicted number of days, or null if there is not enough data yet. */
export function daysToOilChange({ worn, days }, { oilLife }) {
  if (days < MIN_DAYS || worn === 0) return null
  return Math.max(0, Math.ceil((oilLife - OIL_DUE_PERCENT) / (worn / days)))
}

/**
 * Returns the mean errors in days. The baseline is the best possible constant estimate, which is the median of the
 * actual values.
 */
export function accuracyOf(predictions) {
  const count = predictions.length
  if (count === 0) return { count }
  const constant = predictions.map(({ actual }) => actual).toSorted((a, b) => a - b)[Math.floor(count / 2)]
  const errorOf = (guess) => predictions.reduce((sum, each) => sum + Math.abs(guess(each) - each.actual), 0) / count
  return { count, error: errorOf(({ predicted }) => predicted), constant, errorOfConstant: errorOf(() => constant) }
}
