// Writes all prices, the best prices and the predictions to InfluxDB. A point overwrites any point with the same
// timestamp and tags, so writing a redelivered batch is idempotent.
import { name, write } from '../lib/influx.js'
import { connectConsumer } from '../lib/kafka.js'
import { TOPICS } from './market.js'

const lines = {
  [TOPICS.prices]: (_key, { exchange, pair, price }) => `price,exchange=${name(exchange)},pair=${name(pair)} price=${price}`,
  [TOPICS.best]: (pair, { low, lowExchange, high, highExchange, exchanges }) =>
    `best,pair=${name(pair)} low=${low},high=${high},low_exchange=${JSON.stringify(lowExchange)},` +
    `high_exchange=${JSON.stringify(highExchange)},exchanges=${exchanges}i`,
  [TOPICS.predictions]: (pair, { predicted, error, naiveError }) =>
    `prediction,pair=${name(pair)} predicted=${predicted},error=${error},naive_error=${naiveError}`,
}
const consumer = await connectConsumer('influxdb-sink', Object.keys(lines))
await consumer.run({
  eachBatch: async ({ batch }) => {
    const toLine = lines[batch.topic]
    const all = batch.messages
      .filter(({ value }) => value !== null)
      .map(({ key, value, timestamp }) => `${toLine(key.toString(), JSON.parse(value.toString()))} ${timestamp}`)
    if (all.length > 0) await write(all)
  },
})
console.log('the sink is running')
