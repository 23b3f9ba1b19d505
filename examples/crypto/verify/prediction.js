// Recomputes the error of the published predictions from the prices that followed them. The model must not beat the
// naive forecast on a random walk, because that would mean that it had seen future prices.
import { check } from '../../lib/checks.js'
import { readTopic } from '../../lib/samsa.js'
import { PAIRS } from '../src/market.ts'
import { PAIRS_WITH_TREND } from '../src/simulation.ts'
import { TOPICS } from '../src/topics.ts'

const mean = (numbers) => numbers.reduce((sum, each) => sum + each, 0) / numbers.length
const percent = (share) => `${(share * 100).toFixed(4)} %`.padStart(10)

export async function checkPredictions() {
  const predictions = await readTopic(TOPICS.predictions)
  const means = await readTopic(TOPICS.means)
  console.log('pair     rounds     error     naive  ratio')
  for (const pair of Object.keys(PAIRS)) {
    const of = (records) => records.filter(({ key }) => key === pair).map(({ value }) => value)
    const [guesses, prices] = [of(predictions), of(means).map(({ price }) => price)]
    // The first price of a collector is not scored.
    const scored = [...guesses.keys()].slice(0, -1).filter((i) => guesses[i].run === guesses[i + 1].run)
    const errorOf = (guess) => mean(scored.map((i) => Math.abs(guess(i) - prices[i + 1]) / prices[i + 1]))
    const [error, naiveError] = [errorOf((i) => guesses[i].predicted), errorOf((i) => prices[i])]
    const [reported, ratio, hasTrend] = [guesses.at(-1), error / naiveError, PAIRS_WITH_TREND.includes(pair)]
    const columns = `${String(reported.rounds).padStart(7)}${percent(error)}${percent(naiveError)}   ${ratio.toFixed(2)}`
    console.log(`${pair} ${columns}  ${hasTrend ? 'has a trend' : 'random walk'}`)

    const deviations = () => [reported.error / error - 1, reported.naiveError / naiveError - 1]
    await check(`${pair} reports the correct errors`, deviations, (all) => reported.rounds >= 1800 && all.every((each) => Math.abs(each) < 1e-9))
    if (hasTrend) await check(`${pair} beats the naive forecast`, () => ratio, (found) => found < 0.9)
    else await check(`${pair} is as good as the naive forecast`, () => ratio, (found) => Math.abs(found - 1) < 0.02)
  }
}
