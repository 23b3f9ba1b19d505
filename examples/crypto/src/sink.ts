// Converts records into InfluxDB points. A point overwrites any point with the same timestamp and
// tags, so writing a redelivered batch is idempotent.
import { type Influx, tag } from '../../lib/influx-client.ts'
import { fieldsOf } from './fields.ts'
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
    const { low, lowExchange, high, highExchange, exchanges } = fieldsOf(value)
    const fields = [
      `low=${number(low)},low_exchange=${text(lowExchange)}`,
      `high=${number(high)},high_exchange=${text(highExchange)}`,
      `exchanges=${Math.round(number(exchanges))}i`,
    ]
    return `best,pair=${tag(pair)} ${fields.join()}`
  },
  [TOPICS.predictions]: (pair, value) => {
    const { predicted, error, naiveError } = fieldsOf(value)
    const errors = `error=${number(error)},naive_error=${number(naiveError)}`
    return `prediction,pair=${tag(pair)} predicted=${number(predicted)},${errors}`
  },
}

/**
 * The topics can have records that are older than InfluxDB's retention period. InfluxDB then stores
 * the other points of the batch, and responds with an error that no retry would fix.
 */
export async function writePoints(influx: Influx, lines: string[]): Promise<void> {
  if (lines.length === 0) return
  try {
    await influx.write(lines)
  } catch (error) {
    const { message } = error as Error
    if (!message.includes('points beyond retention policy')) throw error
    console.log(`Skipped expired points: ${message}`)
  }
}

function number(value: unknown): number {
  if (typeof value === 'number' && Number.isFinite(value)) return value
  throw new TypeError(`expected a number, but got ${JSON.stringify(value)}`)
}

function text(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value)
  throw new TypeError(`expected a string, but got ${JSON.stringify(value)}`)
}
