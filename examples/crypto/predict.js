// Predicts the mean price of each pair in the next round, and keeps count of its own error beside that of the naive
// guess, "the price stays as it is". The errors are honest: each guess is published before its price exists, and
// scored before the model learns from that price.
//
// The model is a line through the past: next change = slope * last change, with the slope of least squares.
import { Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../lib/application.js'
import { TOPICS } from './market.js'

/** The slope of fewer rounds is mostly chance, so the model guesses naively until then. */
const WARM_UP_ROUNDS = 30

const untrained = () => ({ rounds: 0, change: 0, sumXY: 0, sumXX: 0, error: 0, naiveError: 0 })

function learn(_pair, { time, price }, model) {
  if (model.time === undefined) return { ...model, time, price, predicted: price }
  // A collector that starts again sends the history again.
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
