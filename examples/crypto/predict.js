// Predicts the mean price of each pair in the next round. It also tracks its own error and the error of the naive
// forecast, which assumes that the price does not change. The errors are out-of-sample: each prediction is published
// before the real price exists, and is scored before the model trains on that price.
//
// The model is a least-squares linear regression: next change = slope * last change.
import { Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../lib/application.js'
import { TOPICS } from './market.js'

/** With fewer rounds than this, the slope is mostly noise, so the model uses the naive forecast. */
const WARM_UP_ROUNDS = 30

const untrained = () => ({ rounds: 0, change: 0, sumXY: 0, sumXX: 0, error: 0, naiveError: 0 })

function learn(_pair, { time, price }, model) {
  if (model.time === undefined) return { ...model, time, price, predicted: price }
  // Skip duplicates. A restarted collector sends the history again.
  if (time <= model.time) return model

  const rounds = model.rounds + 1
  const score = (mean, guess) => mean + (Math.abs(guess - price) / price - mean) / rounds
  const error = score(model.error, model.predicted)
  const naiveError = score(model.naiveError, model.price)

  const change = price / model.price - 1
  const sumXY = model.sumXY + model.change * change
  const sumXX = model.sumXX + model.change ** 2
  const slope = rounds < WARM_UP_ROUNDS || sumXX === 0 ? 0 : sumXY / sumXX
  return { time, price, predicted: price * (1 + slope * change), rounds, error, naiveError, change, sumXY, sumXX }
}

const builder = new StreamsBuilder()
builder
  .stream(TOPICS.means, { key: Serdes.string, value: Serdes.json() })
  .groupByKey()
  .aggregate(untrained, learn, { as: 'models', value: Serdes.json() })
  .toStream()
  .to(TOPICS.predictions)

await runTopology(builder.build(), 'predictions')
