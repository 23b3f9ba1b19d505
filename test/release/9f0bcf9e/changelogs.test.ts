// An application continues from the changelogs that 9f0bcf9e wrote. ../write-streams.ts lists the
// records that it had processed.
import { cp, mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { startBroker } from 'samsa'
import * as streams from 'samsa/streams'
import { systemClock } from '../../../base/clock.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { connectClient, consume, produce } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { topologyOf } from './changelogs-application.ts'

const directory = path.join(import.meta.dirname, 'changelogs')
/** The number of records that the release wrote to `out`. */
const OLD_RESULTS = 6

async function open() {
  const dataDir = await mkdtemp(path.join(tmpdir(), 'samsa-release-'))
  onTestFinished(() => rm(dataDir, { recursive: true }))
  await cp(path.join(directory, 'node1'), dataDir, { recursive: true })
  // The broker has the real clock, so retention would delete the old records.
  const config = { 'log.initial.task.delay.ms': '86400000' }
  const broker = await startBroker({ port: 0, dataDir, config })
  onTestFinished(() => broker.stop())
  const { port } = broker.listeners[0]
  const bootstrap = [{ host: 'localhost', port }]
  const client = await connectClient({ network: tcpNetwork(), clock: systemClock(), bootstrap })
  onTestFinished(() => client.close())
  return { client, bootstrapServers: `localhost:${port}` }
}

test('counts, windows, sessions, joins and foreign-key joins keep their state', async () => {
  const { start } = JSON.parse(await readFile(`${directory}.json`, 'utf8'))
  const { client, bootstrapServers } = await open()
  for (const [topic, key, value, ms] of [
    ['customers', 'a', 'Anne', 3],
    ['customers', 'b', 'Bob', 3],
    ['orders', '3', 'a3', 4],
    ['clicks', 'ann', 'pay', 3],
    ['clicks', 'bob', 'home', 200_000],
    ['payments', 'paid', 'card', 3],
    ['shipments', 'later', 'desk', 200_000],
  ] as const) {
    const record = { key: Buffer.from(key), value: Buffer.from(value), timestamp: start + ms }
    await produce(client, topic, [record])
  }
  const stopped = new AbortController()
  const problems: unknown[] = []
  const application = new streams.KafkaStreams(topologyOf(streams), {
    applicationId: 'shop',
    bootstrapServers,
    failed: (error) => (problems.push(error), stopped.abort()),
  })
  onTestFinished(() => application.close())
  await application.start()

  const windowed = (key: string, from: number, to: number) =>
    JSON.stringify({ key, window: { start: start + from, end: start + to } })
  const expected = [
    'foreign-key "1" "a1/Anne"',
    'foreign-key "2" "b2/Bob"',
    'foreign-key "3" "a3/Anne"',
    'count "ann" 3',
    'count "bob" 1',
    `window ${windowed('ann', 0, 60_000)} 3`,
    `session ${windowed('ann', 1, 2)} null`,
    `session ${windowed('ann', 1, 3)} 3`,
    `session ${windowed('bob', 200_000, 200_000)} 1`,
    'join "paid" "book/card"',
    'join "unpaid" "lamp/null"',
  ]
  const results: string[] = []
  const from = new Map([[0, OLD_RESULTS]])
  const reading = { codecs: new Codecs(), from, follow: true, signal: stopped.signal }
  for await (const records of consume(client, 'out', reading)) {
    for (const { key, value } of records) results.push(`${Buffer.from(key)} ${Buffer.from(value)}`)
    if (results.length >= expected.length) break
  }
  expect([results.toSorted(), problems]).toEqual([expected.toSorted(), []])
})
