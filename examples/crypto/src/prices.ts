// The records that the collector writes.
import { fieldsOf, isPositive } from './fields.ts'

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

export function checkPrice(value: unknown): Price {
  const { exchange, pair, price } = fieldsOf(value)
  if (typeof exchange !== 'string' || typeof pair !== 'string' || !isPositive(price)) {
    throw new TypeError('expected an "exchange", a "pair" and a "price" greater than 0')
  }
  return { exchange, pair, price }
}

export function checkMeanPrice(value: unknown): MeanPrice {
  const { pair, time, price, run } = fieldsOf(value)
  if (typeof pair !== 'string' || !isPositive(time) || !isPositive(price)) {
    throw new TypeError('expected a "pair", a "time" and a "price" greater than 0')
  }
  return { pair, time, price, run: typeof run === 'number' ? run : undefined }
}
