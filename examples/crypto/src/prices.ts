// The records that the collector writes.
import { fieldsOf, isLabel, isPositive, isPrice } from './fields.ts'

const MAX_CLOCK_SKEW_MS = 5000

export interface Price {
  exchange: string
  pair: string
  price: number
}

/** The mean price of a pair over all exchanges, in one polling round. */
export interface MeanPrice {
  pair: string
  time: number
  price: number
  /** Identifies the run of the collector. The price can jump between two runs. */
  run?: number | undefined
}

export function priceKey(exchange: string, pair: string): string {
  return `${exchange} ${pair}`
}

export function checkPrice(value: unknown): Price {
  const { exchange, pair, price } = fieldsOf(value)
  if (!isLabel(exchange) || !isLabel(pair) || !isPrice(price)) {
    throw new TypeError('expected an "exchange", a "pair" and a "price" greater than 0')
  }
  return { exchange, pair, price }
}

export function checkMeanPrice(value: unknown): MeanPrice {
  const { pair, time, price, run } = fieldsOf(value)
  if (!isLabel(pair) || !isPositive(time) || !isPrice(price)) {
    throw new TypeError('expected a "pair", a "time" and a "price" greater than 0')
  }
  // The prediction ignores every price that is older than the newest.
  if (time > Date.now() + MAX_CLOCK_SKEW_MS) throw new TypeError('"time" must not be in the future')
  return { pair, time, price, run: typeof run === 'number' ? run : undefined }
}
