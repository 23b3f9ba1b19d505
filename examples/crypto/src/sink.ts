// Converts records into InfluxDB points. A point overwrites any point with the same timestamp and
// tags, so writing a redelivered batch is idempotent.
import { type Influx, isAboutPoints, tag } from '../../lib/influx-client.ts'
import { checkBestPrices } from './best.ts'
import { fieldsOf, isLabel } from './fields.ts'
import { checkPrice } from './prices.ts'
import { TOPICS } from './topics.ts'

/** Returns a point in the line protocol, without its timestamp. Throws if the value is invalid. */
type ToPoint = (key: string, value: unknown) => string

export const POINTS: Record<string, ToPoint> = {
  [TOPICS.prices]: (_key, value) => {
    const { exchange, pair, price } = checkPrice(value)
    return `price,exchange=${tag(exchange)},pair=${tag(pair)} price=${price}`
  },
  [TOPICS.best]: (pair, value) => {
    const { low, lowExchange, high, highExchange, exchanges } = checkBestPrices(value)
    const fields = [
      `low=${number(low)},low_exchange=${text(lowExchange)}`,
      `high=${number(high)},high_exchange=${text(highExchange)}`,
      `exchanges=${Math.round(number(exchanges))}i`,
    ]
    return `best,pair=${label(pair)} ${fields.join()}`
  },
  [TOPICS.predictions]: (pair, value) => {
    const { predicted, error, naiveError } = fieldsOf(value)
    const errors = `error=${number(error)},naive_error=${number(naiveError)}`
    return `prediction,pair=${label(pair)} predicted=${number(predicted)},${errors}`
  },
}

/** Skips the points that InfluxDB will never take, such as those older than its retention. */
export async function writePoints(influx: Influx, lines: string[]): Promise<void> {
  if (lines.length === 0) return
  try {
    await influx.write(lines)
  } catch (error) {
    if (!isAboutPoints(error as Error)) throw error
    console.log(`Skipped expired or invalid points: ${(error as Error).message}`)
  }
}

function label(key: string): string {
  if (isLabel(key)) return tag(key)
  throw new TypeError('expected a pair as the key')
}

function number(value: unknown): number {
  if (typeof value === 'number' && Number.isFinite(value)) return value
  throw new TypeError(`expected a number, but got ${JSON.stringify(value)}`)
}

function text(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value)
  throw new TypeError(`expected a string, but got ${JSON.stringify(value)}`)
}
