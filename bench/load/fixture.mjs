// Measures samsa/testing in a separate, warmed-up process, and prints the medians in milliseconds
// as JSON.
import { startKafka } from '../../dist/testing.js'

const ROUNDS = 40
const TOPICS = 10
const RECORDS = 1000

const topics = Object.fromEntries(Array.from({ length: TOPICS }, (_, i) => [`topic-${i}`, 1]))
const records = Array.from({ length: RECORDS / TOPICS }, (_, i) => `record ${i}`)

const fixture = await median(async (time) => {
  await time(async () => (await startKafka()).stop())
})
const kafka = await startKafka({ topics })
const reset = await median(async (time) => {
  for (const topic of Object.keys(topics)) await kafka.produce(topic, ...records)
  await time(() => kafka.reset())
})
await kafka.stop()
process.stdout.write(`${JSON.stringify({ fixture, reset })}\n`)

/**
 * Returns the median of the second half of the rounds. A round passes the part to be measured to
 * `time`.
 */
async function median(round) {
  const taken = []
  for (let i = 0; i < ROUNDS; i++) {
    await round(async (run) => {
      const from = performance.now()
      await run()
      taken.push(performance.now() - from)
    })
  }
  return taken.slice(ROUNDS / 2).sort((a, b) => a - b)[ROUNDS / 4]
}
