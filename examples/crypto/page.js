// Serves the price board. It reads the latest best prices, the predictions and the recent price range from InfluxDB.
import { query } from '../lib/influx.js'
import { servePage } from '../lib/page.js'

const LATEST = 'select last(low) as low, low_exchange, high, high_exchange, exchanges from best group by pair'
const PREDICTIONS = 'select last(predicted) as predicted, error, naive_error from prediction group by pair'
const HISTORY = 'select min(low) as low, max(high) as high from best where time > now() - 5m group by pair, time(5s) fill(none)'

async function board() {
  const [latest, predictions, history] = await Promise.all([query(LATEST), query(PREDICTIONS), query(HISTORY)])
  return latest.map((best) => ({
    ...best,
    prediction: predictions.find(({ pair }) => pair === best.pair),
    history: history.filter(({ pair }) => pair === best.pair).map(({ low, high }) => [low, high]),
  }))
}

await servePage(new URL('page.html', import.meta.url), board, 1000)
