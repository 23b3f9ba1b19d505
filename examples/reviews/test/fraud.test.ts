// Tests the rules of the fraud filter without a broker.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Serdes, TopologyTestDriver } from 'samsa/streams'
import { buildFraudFilter } from '../src/fraud.ts'
import { generate } from '../src/generator.ts'
import { type FraudulentReview, type Review, TOPICS } from '../src/review.ts'
import { reviewOf } from './reviews.ts'

const PRAISE = 'The exercises taught me how partitions work.'

/** Sends the reviews through the filter, with JSON in place of Avro. */
function filter(...reviews: Review[]) {
  const json = Serdes.json<Review>()
  const driver = new TopologyTestDriver(buildFraudFilter(json, json))
  const input = driver.createInputTopic(TOPICS.reviews, Serdes.string, json)
  for (const review of reviews) input.pipeInput(review.course, review)
  const read = (topic: string) =>
    driver
      .createOutputTopic(topic, Serdes.string, Serdes.json<FraudulentReview>())
      .readValuesToList()
      .filter((review) => review !== null)
  return {
    valid: read(TOPICS.valid).map(({ id }) => id),
    frauds: Object.fromEntries(read(TOPICS.fraud).map(({ id, reason }) => [id, reason])),
  }
}

test('flags a review with a link', () => {
  const ad = reviewOf({ id: 'ad', text: 'Cheaper at https://example.com' })
  assert.deepEqual(filter(ad, reviewOf({ id: 'honest' })), {
    valid: ['honest'],
    frauds: { ad: 'advertises' },
  })
})

test('flags a bare domain, but not a word that only resembles a link', () => {
  const ads = ['Buy at cheapwatches.com', 'See WWW.example.de']
  const honest = ['Awww. Loved it', 'Awww.Loved it', 'Good on Node.js and ASP.NET', 'Ok.come again']
  const { valid } = filter(...[...ads, ...honest].map((text) => reviewOf({ id: text, text })))
  assert.deepEqual(valid, honest)
})

test('flags the copy of a long text, but only in the same course', () => {
  const result = filter(
    reviewOf({ id: 'original', text: PRAISE }),
    reviewOf({ id: 'copy', text: PRAISE }),
    reviewOf({ id: 'elsewhere', text: PRAISE, course: 'SQL' }),
    reviewOf({ id: 'short', text: 'Great!' }),
    reviewOf({ id: 'short too', text: 'Great!' }),
  )
  assert.deepEqual(result, {
    valid: ['original', 'elsewhere', 'short', 'short too'],
    frauds: { copy: 'copied' },
  })
})

test('forwards a review only once if its sender retries', () => {
  const review = reviewOf({ id: 'retried', text: PRAISE })
  assert.deepEqual(filter(review, review), { valid: ['retried'], frauds: {} })
})

test('accepts everyday words, however many advertisements have used them', () => {
  const texts = ['I learned a lot from this course.', 'A good example.', 'Worth the download.']
  for (const count of [50, 300, 3000]) {
    const earlier = generate(count, 1, ['Kafka']).map(({ review }) => review)
    const { valid } = filter(...earlier, ...texts.map((text) => reviewOf({ id: text, text })))
    assert.deepEqual(valid.slice(-texts.length), texts)
  }
})

test('learns to find advertisements without a link', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const generated = generate(500, seed)
    const { frauds } = filter(...generated.map(({ review }) => review))
    const expected = generated.filter(({ isFraud }) => isFraud).map(({ review }) => review.id)
    assert.deepEqual(Object.keys(frauds), expected)
    assert.ok(Object.values(frauds).includes('reads like an ad'))
  }
})
