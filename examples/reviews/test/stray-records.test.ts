// Sends reviews and junk past the API, with any key and to any partition, and restarts the services.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { useKafka } from 'samsa/testing/node'
import { createClient } from '../../lib/client.ts'
import { DEAD_LETTER_CONFIG, deadLettersTo } from '../../lib/dead-letters.ts'
import { seededRandom } from '../../lib/random.ts'
import * as stray from '../../lib/stray-records.ts'
import { configureTopics } from '../../lib/topic-configs.ts'
import { buildFraudFilter } from '../src/fraud.ts'
import { reviewSerde, TOPICS, type Totals } from '../src/review.ts'
import { buildStatistics } from '../src/statistics.ts'
import { reviewOf } from './reviews.ts'

const COURSES = ['Kafka', 'SQL', 'Streams', 'Avro']
const WAIT = { timeoutMs: 60_000 }

const kafka = useKafka({ seed: 'seed', schemaRegistry: true })

test('counts each valid review once, and keeps all other records as dead letters', async () => {
  const { bootstrapServers, schemaRegistryUrl } = kafka
  const client = createClient(bootstrapServers, { clientId: 'test' })
  await configureTopics(client, { [TOPICS.unreadable]: DEAD_LETTER_CONFIG })
  const avro = await reviewSerde(TOPICS.reviews, schemaRegistryUrl)
  const validAvro = await reviewSerde(TOPICS.valid, schemaRegistryUrl)
  const random = seededRandom(1)
  const expected: Record<string, Totals> = {}
  const sent: Buffer[] = []
  let deadLetters = 0

  for (const run of [1, 2, 3]) {
    const fresh = Array.from({ length: 30 }, (_, i) => {
      const [course, stars] = [random.pick(COURSES), 1 + random.below(5)]
      const totals = expected[course] ?? { reviews: 0, stars: 0 }
      expected[course] = { reviews: totals.reviews + 1, stars: totals.stars + stars }
      const review = reviewOf({ id: `${run}-${i}`, course, stars, writtenAt: Date.now() })
      return Buffer.from(avro.serialize(review))
    })
    sent.push(...fresh)
    const repeats = Array.from({ length: 10 }, () => random.pick(sent))
    const sixStars = Buffer.from(avro.serialize({ ...reviewOf({}), stars: 6 }))
    const invalid = [...stray.junkValues(random), sixStars, null]
    deadLetters += invalid.length
    const messages = stray
      .shuffled(random, [...fresh, ...repeats, ...invalid])
      .map((value) => ({ key: stray.anyKey(random, random.pick(COURSES)), value }))

    const stop = await stray.startServices(
      { fraud: buildFraudFilter(avro, validAvro), statistics: buildStatistics(validAvro) },
      { bootstrapServers, ...deadLettersTo(TOPICS.unreadable) },
    )
    await stray.sendAnywhere(client, random, TOPICS.reviews, messages)
    for (const group of ['fraud', 'statistics']) await kafka.waitForNoLag(group, WAIT)
    // One warning is about the unreadable records, and one about the tombstone.
    assert.equal((await stop()).length, 2)

    for (const topic of [TOPICS.allTime, TOPICS.recent]) {
      const totals = (await kafka.records(topic)).map((record) => [record.key, record.json()])
      assert.deepEqual(Object.fromEntries(totals), expected)
    }
    assert.equal((await kafka.records(TOPICS.unreadable)).length, deadLetters)
  }
})
