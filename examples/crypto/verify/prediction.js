// Scores the published predictions anew, against the prices that came after them. A model that had seen the future
// would win also where prices move by chance alone, so it must not win there.
import { check, summary } from '../../lib/checks.js'
import { readTopic } from '../../lib/samsa.js'
import { PAIRS, TOPICS } from '../market.js'

const WITH_TREND = ['SOL/USD', 'XRP/USD', 'ADA/USD']
const predictions = await readTopic(TOPICS.predictions)
const means = await readTopic(TOPICS.means)
const mean = (numbers) => numbers.reduce((sum, each) => sum + each, 0) / numbers.length
const percent = (share) => `${(share * 100).toFixed(4)} %`.padStart(10)

console.log('pair     rounds     error     naive  ratio')
for (const pair of Object.keys(PAIRS)) {
  const of = (records) => records.filter(({ key }) => key === pair).map(({ value }) => value)
  const [guesses, prices] = [of(predictions), of(means).map(({ price }) => price)]
  const errorOf = (guess) => mean(prices.slice(1, guesses.length).map((price, i) => Math.abs(guess(i) - price) / price))
  const [error, naiveError] = [errorOf((i) => guesses[i].predicted), errorOf((i) => prices[i])]
  const [told, ratio, hasTrend] = [guesses.at(-1), error / naiveError, WITH_TREND.includes(pair)]
  const figures = `${String(told.rounds).padStart(7)}${percent(error)}${percent(naiveError)}   ${ratio.toFixed(2)}`
  console.log(`${pair} ${figures}  ${hasTrend ? 'has a trend' : 'moves by chance'}`)

  const deviations = () => [told.error / error - 1, told.naiveError / naiveError - 1]
  await check(`${pair} tells its true errors`, deviations, (all) => told.rounds >= 1800 && all.every((each) => Math.abs(each) < 1e-9))
  if (hasTrend) await check(`${pair} beats the naive guess`, () => ratio, (found) => found < 0.9)
  else await check(`${pair} is as good as the naive guess`, () => ratio, (found) => Math.abs(found - 1) < 0.02)
}
summary()
