// Tests the REST API against a real broker and schema registry.
import assert from 'node:assert/strict'
import type { AddressInfo } from 'node:net'
import { type TestContext, test } from 'node:test'
import { useKafka } from 'samsa/testing/node'
import { createClient } from '../../lib/client.ts'
import { serveJson } from '../../lib/json-api.ts'
import { connectProducer } from '../../lib/service.ts'
import { createApi } from '../src/api.ts'
import { reviewSerde, TOPICS } from '../src/review.ts'

const REVIEW = { course: 'Kafka', account: 'ann', stars: 5, text: 'Clear.' }

const kafka = useKafka({ seed: 'seed', schemaRegistry: true })

/** Starts the API, and returns a function that posts a review to it. */
async function startApi(t: TestContext) {
  const producer = await connectProducer(createClient(kafka.bootstrapServers, { clientId: 'api' }))
  const avro = await reviewSerde(TOPICS.reviews, kafka.schemaRegistryUrl)
  const server = await serveJson(0, createApi(producer, avro))
  t.after(() => Promise.all([producer.disconnect(), server[Symbol.asyncDispose]()]))
  const url = `http://localhost:${(server.address() as AddressInfo).port}/reviews`
  return (review: object, headers = {}) =>
    fetch(url, { method: 'POST', headers, body: JSON.stringify(review) })
}

test('stores a review under its course before it responds', async (t) => {
  const post = await startApi(t)
  assert.equal((await post(REVIEW)).status, 201)

  const [record, ...others] = await kafka.records(TOPICS.reviews)
  assert.deepEqual([record?.key, others], ['Kafka', []])
  const { course, account, stars, text } = record!.decoded<typeof REVIEW>()
  assert.deepEqual({ course, account, stars, text }, REVIEW)
})

test('rejects six stars, and stores nothing', async (t) => {
  const post = await startApi(t)
  const response = await post({ ...REVIEW, stars: 6 })
  assert.equal(response.status, 400)
  assert.match(await response.text(), /must be an integer from 1 to 5/)
  assert.deepEqual(await kafka.records(TOPICS.reviews), [])
})

test('accepts a course or an ID of 5,000 characters', async (t) => {
  const post = await startApi(t)
  for (const field of ['course', 'id']) {
    assert.equal((await post({ ...REVIEW, [field]: 'x'.repeat(5000) })).status, 201)
    assert.equal((await post({ ...REVIEW, [field]: 'x'.repeat(5001) })).status, 400)
  }
})

test('accepts every timestamp that a Date can hold', async (t) => {
  const post = await startApi(t)
  assert.equal((await post({ ...REVIEW, writtenAt: 8.64e15 })).status, 201)
  assert.equal((await post({ ...REVIEW, writtenAt: 8.64e15 + 1 })).status, 400)
})

test('rejects a review that another website sends', async (t) => {
  const post = await startApi(t)
  for (const origin of ['https://example.com', 'http://localhost:1', 'null']) {
    assert.equal((await post(REVIEW, { origin })).status, 403)
  }
  assert.deepEqual(await kafka.records(TOPICS.reviews), [])
})
