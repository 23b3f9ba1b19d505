// Measures samsa/testing in a separate, warmed-up process, and prints the medians in milliseconds
// as JSON. An argument names another built copy of Samsa to measure.
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { Kafka, logLevel } from 'kafkajs'

const root = process.argv[2] ?? path.join(import.meta.dirname, '../..')
const { startKafka } = await import(pathToFileURL(path.resolve(root, 'dist/testing.js')).href)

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
const client = new Kafka({ ...kafka.clientSettings().kafkajs, logLevel: logLevel.NOTHING })
const consumer = client.consumer({ groupId: 'application' })
await consumer.subscribe({ topic: 'topic-0' })
await consumer.run({ eachMessage: async () => {} })
const resetWithApplication = await median(async (time) => {
  await kafka.waitForGroup('application')
  await kafka.produce('topic-0', ...records)
  await kafka.waitForNoLag('application')
  await time(() => kafka.reset())
})
await consumer.disconnect()
await kafka.stop()
process.stdout.write(`${JSON.stringify({ fixture, reset, resetWithApplication })}\n`)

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
