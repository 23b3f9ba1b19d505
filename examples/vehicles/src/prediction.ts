// Predicts the days until a car needs an oil change from its recent use, and measures the error of
// past predictions.
import { type Checkup, DAY_S } from './obd.ts'

export const OIL_DUE_PERCENT = 10
/** A day's weight is multiplied by this factor for every later day, because habits change. */
const DECAY = 0.95
const MIN_DAYS = 5

/** The weighted totals of oil life consumed and days elapsed. */
export interface Use {
  worn: number
  days: number
}

/** The predicted and the actual number of days from `time` to the next oil change. */
export interface Prediction {
  time: number
  predicted: number
  actual: number
}

export const NO_USE: Use = { worn: 0, days: 0 }

/** Adds the use between two checkups. The day of an oil change is ignored. */
export function learn(use: Use, last: Checkup, now: Checkup): Use {
  if (now.oilLife > last.oilLife) return use
  const days = (now.time - last.time) / DAY_S
  const decay = DECAY ** days
  return { worn: use.worn * decay + last.oilLife - now.oilLife, days: use.days * decay + days }
}

/** Returns null if there is not enough data yet. */
export function daysToOilChange({ worn, days }: Use, { oilLife }: Checkup): number | null {
  if (days < MIN_DAYS || worn === 0) return null
  return Math.max(0, Math.ceil((oilLife - OIL_DUE_PERCENT) / (worn / days)))
}

/**
 * Returns the mean errors in days. The baseline is the best possible constant estimate, which is
 * the median of the actual values.
 */
export function accuracyOf(predictions: readonly Prediction[]) {
  const count = predictions.length
  const actuals = predictions.map(({ actual }) => actual).toSorted((a, b) => a - b)
  const constant = actuals[Math.floor(count / 2)]
  if (constant === undefined) return { count }
  const errorOf = (guess: (prediction: Prediction) => number) =>
    predictions.reduce((sum, each) => sum + Math.abs(guess(each) - each.actual), 0) / count
  return {
    count,
    error: errorOf(({ predicted }) => predicted),
    constant,
    errorOfConstant: errorOf(() => constant),
  }
}
