// Reads the rows of /events from InfluxDB. Other programs read that route, so keep its format.
import type { Influx } from '../../lib/influx-client.ts'
import type { PriceRange } from './history.ts'

const BEST =
  'select last(low) as low, low_exchange, high, high_exchange, exchanges from best group by pair'
const PREDICTIONS =
  'select last(predicted) as predicted, error, naive_error from prediction group by pair'

/** Returns the latest best prices of each pair, with its latest prediction and its history. */
export async function readFeed(
  influx: Pick<Influx, 'query'>,
  history: ReadonlyMap<string, readonly PriceRange[]>,
): Promise<object[]> {
  const [latest, predictions] = await Promise.all([influx.query(BEST), influx.query(PREDICTIONS)])
  return latest.map((best) => ({
    ...best,
    prediction: predictions.find(({ pair }) => pair === best['pair']),
    history: (history.get(String(best['pair'])) ?? []).map(({ low, high }) => [low, high]),
  }))
}
