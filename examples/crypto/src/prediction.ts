// Predicts the mean price of each pair in the next round. It also tracks its own error and the
// error of the naive forecast, which assumes that the price does not change. The errors are
// out-of-sample: each prediction is published before the real price exists, and is scored before
// the model trains on that price.
//
// The model is a least-squares linear regression: next change = slope * last change.
import { Serdes, StreamsBuilder, type Topology } from 'samsa/streams'
import { notInFuture, required } from '../../lib/dead-letters.ts'
import { withFields } from './fields.ts'
import { checkMeanPrice, type MeanPrice } from './prices.ts'
import { TOPICS } from './topics.ts'

/** With fewer rounds than this, the slope is mostly noise, so the model uses the naive forecast. */
const WARM_UP_ROUNDS = 30
/** About 10 % in one round. Real changes are a hundred times smaller. */
const MAX_JUMP = 0.1

/** The latest mean price, the prediction of the next one, and the state of the model. */
export interface Prediction extends Omit<MeanPrice, 'pair'> {
  predicted: number
  /** The number of predictions that have been scored. */
  rounds: number
  /** The mean errors, as fractions of the price. */
  error: number
  naiveError: number
  /** The latest relative change of the price. */
  change: number
  sumXY: number
  sumXX: number
}

export const checkPrediction = withFields<Prediction>({
  time: 'number',
  predicted: 'number',
  error: 'number',
  naiveError: 'number',
})

export function buildPredictions(): Topology {
  const value = Serdes.json<MeanPrice>(checkMeanPrice)
  const builder = new StreamsBuilder()
  builder
    .stream(TOPICS.means, { key: Serdes.bytes, value, timestamp: notInFuture })
    .groupBy((_key, mean) => required(mean).pair, { key: Serdes.string, name: 'by-pair' })
    .aggregate(untrained, (_pair, mean, model) => learn(model, mean), {
      as: 'models',
      value: Serdes.json<Prediction>(),
    })
    .toStream()
    .to(TOPICS.predictions)
  return builder.build()
}

function untrained(): Prediction {
  const scores = { rounds: 0, error: 0, naiveError: 0 }
  return { time: 0, price: 0, predicted: 0, ...scores, change: 0, sumXY: 0, sumXX: 0 }
}

function learn(model: Prediction, { time, price, run }: MeanPrice): Prediction {
  // The collector repeats a write if it does not know whether the write succeeded.
  if (time <= model.time) return model
  // The first price of a run does not follow the last one, so there is no change to learn from.
  // Neither does a price that someone has made up, or the one after it.
  if (model.time === 0 || run !== model.run || Math.abs(Math.log(price / model.price)) > MAX_JUMP) {
    return { ...model, time, price, run, predicted: price, change: 0 }
  }

  const rounds = model.rounds + 1
  const score = (mean: number, guess: number) =>
    mean + (Math.abs(guess - price) / price - mean) / rounds
  const error = score(model.error, model.predicted)
  const naiveError = score(model.naiveError, model.price)

  const change = price / model.price - 1
  const sumXY = model.sumXY + model.change * change
  const sumXX = model.sumXX + model.change ** 2
  const slope = rounds < WARM_UP_ROUNDS || sumXX === 0 ? 0 : sumXY / sumXX
  const predicted = price * (1 + slope * change)
  return { time, price, run, predicted, rounds, error, naiveError, change, sumXY, sumXX }
}
