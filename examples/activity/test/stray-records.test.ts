// Sends events and junk past the site, with any key and to any partition, and restarts the processor.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Serdes } from 'samsa/streams'
import { useKafka } from 'samsa/testing/node'
import { createClient } from '../../lib/client.ts'
import { deadLettersTo } from '../../lib/dead-letters.ts'
import { seededRandom } from '../../lib/random.ts'
import * as stray from '../../lib/stray-records.ts'
import { buildTopology } from '../src/topology.ts'

const EVENTS = {
  'page-views': { article: 'topics' },
  searches: { words: 'log' },
  comments: { article: 'groups', text: 'Well put' },
}

const kafka = useKafka({ seed: 'seed' })

test('counts each valid event, and keeps all other records as dead letters', async () => {
  const { bootstrapServers } = kafka
  const client = createClient(bootstrapServers, { clientId: 'test' })
  const options = { bootstrapServers, ...deadLettersTo('activity-unreadable') }
  const random = seededRandom(1)
  const tooLong = JSON.stringify({
    article: 'x'.repeat(900_000),
    words: 'x'.repeat(2000),
    text: '',
  })
  const invalid = [...stray.junkValues(random), tooLong, null]

  for (const run of [1, 2]) {
    const stop = await stray.startServices({ activity: buildTopology() }, options)
    for (const [topic, event] of Object.entries(EVENTS)) {
      const values = [...Array.from({ length: 20 }, () => JSON.stringify(event)), ...invalid]
      const messages = stray
        .shuffled(random, values)
        .map((value) => ({ key: stray.anyKey(random, 'ann'), value }))
      await stray.sendAnywhere(client, random, topic, messages)
    }
    await kafka.waitForNoLag('activity', { timeoutMs: 60_000 })
    await stop()

    const records = await kafka.records('activity-counts')
    const counts = records.map((record) => [
      record.key,
      Serdes.long.deserialize(record.valueBytes()!),
    ])
    const total = 20 * run
    const expected = {
      'read topics': total,
      'searched for log': total,
      'commented on groups': total,
    }
    assert.deepEqual(Object.fromEntries(counts), expected)
    assert.equal((await kafka.records('activity-unreadable')).length, run * 3 * invalid.length)
  }
})
