// Tests the site and the stream processor together. The test driver needs no broker, and each event
// has an explicit time, so no test waits.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Serdes, TopologyTestDriver } from 'samsa/streams'
import type { Track } from '../src/events.ts'
import { createSite } from '../src/site.ts'
import { readStatistics } from '../src/statistics.ts'
import { buildTopology } from '../src/topology.ts'

const NOON = Date.UTC(2026, 0, 1, 12)

function setUp() {
  const driver = new TopologyTestDriver(buildTopology())
  let now = NOON
  const track: Track = async (topic, key, event) => {
    driver.createInputTopic(topic, Serdes.string, Serdes.json()).pipeInput(key, event, now)
  }
  const site = createSite(track, assert.ifError)
  const open = (path: string, { visitor = 'a', second = 0, comment = '', id = '' } = {}) => {
    now = NOON + second * 1000
    return site({
      method: comment ? 'POST' : 'GET',
      url: new URL(path, 'http://localhost'),
      cookie: `visitor=${visitor}`,
      form: new URLSearchParams({ text: comment, ...(id && { id }) }),
    })
  }
  return { open, statisticsAt: (second: number) => readStatistics(driver, NOON + second * 1000) }
}

test('counts the same activity of different visitors together', async () => {
  const { open, statisticsAt } = setUp()
  await open('/search?q=Log', { visitor: 'a' })
  await open('/search?q=log', { visitor: 'b' })
  await open('/topics', { visitor: 'b' })
  assert.deepEqual(statisticsAt(0).top, [
    ['searched for log', 2],
    ['read topics', 1],
  ])
})

test('counts a late event in the second in which it happened', async () => {
  const { open, statisticsAt } = setUp()
  for (const second of [0, 2, 0.5]) await open('/topics', { second })
  assert.deepEqual(statisticsAt(2).traffic.slice(-3), [2, 0, 1])
})

test('ends a visit after ten idle seconds', async () => {
  const { open, statisticsAt } = setUp()
  await open('/topics', { visitor: 'a', second: 0 })
  await open('/topics', { visitor: 'b', second: 0 })
  await open('/groups', { visitor: 'a', second: 8 })
  assert.equal(statisticsAt(9).online, 2)
  assert.equal(statisticsAt(11).online, 1)
  assert.equal(statisticsAt(19).online, 0)
})

test('stores a comment once if its form is posted again', async () => {
  const { open, statisticsAt } = setUp()
  for (const id of ['a', 'a', 'b']) await open('/groups', { comment: 'Well put', id })
  assert.deepEqual(statisticsAt(0).comments, { groups: ['Well put', 'Well put'] })
})

test('keeps the ten latest comments on an article', async () => {
  const { open, statisticsAt } = setUp()
  const comments = Array.from({ length: 12 }, (_, i) => `comment ${i}`)
  for (const comment of comments) await open('/groups', { comment })
  assert.deepEqual(statisticsAt(0).comments, { groups: comments.slice(2) })
})

test('shows a search as text', async () => {
  const response = await setUp().open('/search?q=<em>')
  assert.match(String(response?.body), /&#60;em&#62;/)
})
