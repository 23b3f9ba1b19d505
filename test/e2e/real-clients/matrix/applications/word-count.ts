// Tests the WordCountDemo example of Kafka Streams. The demo counts words and is stopped, and its
// state directory is deleted. After a restart, it restores its state from the changelog and
// continues counting. All of its output is compared with counts that this test computes.
import { readdirSync, rmSync } from 'node:fs'
import path from 'node:path'
import type { Endpoint } from '../../../apache-kafka/cluster.ts'
import { requireTool } from '../../../apache-kafka/libs.ts'
import { logTail, type Program } from '../../../apache-kafka/program.ts'
import { send, createTopics, list } from '../../single-requests.ts'
import { sleep, until } from '../../trial.ts'
import { appendBatch, readTopic, untilServed } from '../raw-log.ts'
import { BASE_TIME } from '../wire-record.ts'
import type { Application } from './application.ts'
import { Objections } from './failed-assertions.ts'
import { INPUT, OUTPUT, startWordCount, WORD_COUNT_POM, wordCountLibs } from './word-count-demo.ts'

const PARTITIONS = 2
const LINES = 200

/** Maps each word to its successive counts, in the order in which they were written. */
type Counts = Readonly<Record<string, readonly number[]>>

export const wordCount: Application = {
  name: 'word-count',
  title: 'WordCountDemo of Kafka Streams 4.4.0',
  about:
    'a Streams application counts exactly, through its repartition topic, and after a restart ' +
    'without its state goes on from its changelog',
  files: [
    WORD_COUNT_POM,
    'test/e2e/real-clients/matrix/applications/word-count.ts',
    'test/e2e/real-clients/matrix/applications/word-count-demo.ts',
  ],
  prepare() {
    requireTool('java', ['-version'])
    wordCountLibs()
  },
  run: (at, scratch) => Objections.over((objections) => story(objections, at, scratch)),
}

async function story(objections: Objections, at: Endpoint, scratch: string): Promise<void> {
  const state = path.join(scratch, 'state')
  await createTopics(at, [INPUT, OUTPUT], PARTITIONS)
  // Streams exits immediately if its input topic does not exist.
  for (const topic of [INPUT, OUTPUT]) await untilServed(at, topic, PARTITIONS)
  const words: string[] = []
  let demo = start(objections, at, scratch)
  words.push(...(await produce(at, 0)))
  compare(objections, 'at first', await counted(at, demo, words.length), words)
  await internalTopics(objections, at)
  await stop(objections, demo)
  const kept = readdirSync(state, { recursive: true }).length
  objections.expect('there is a state to lose', kept > 0)
  rmSync(state, { recursive: true })

  demo = start(objections, at, scratch)
  words.push(...(await produce(at, LINES)))
  compare(objections, 'after the restart', await counted(at, demo, words.length), words)
  await stop(objections, demo)
}

function compare(
  objections: Objections,
  when: string,
  found: Counts,
  words: readonly string[],
): void {
  for (const [word, counts] of Object.entries(countsOf(words))) {
    objections.equal(`${word} ${when}`, found[word], counts)
  }
  const known = new Set(words)
  const unknown = Object.keys(found).filter((word) => !known.has(word))
  objections.equal(`other words ${when}`, unknown, [])
}

function start(objections: Objections, at: Endpoint, scratch: string): Program {
  const quick = ['commit.interval.ms=200', 'repartition.purge.interval.ms=200']
  const demo = startWordCount(at, scratch, quick)
  objections.after(() => demo.kill())
  return demo
}

/** Sends SIGTERM, which makes the demo close its streams and commit. */
async function stop(objections: Objections, demo: Program): Promise<void> {
  const code = await demo.stop(30_000)
  objections.equal('it ends after SIGTERM by itself', code, 128 + 15)
}

/**
 * Produces lines with capital letters and commas, alternating between the two partitions. Returns
 * their words in lower case.
 */
async function produce(at: Endpoint, from: number): Promise<string[]> {
  const names = ['Gregor', 'samsa', 'awoke', 'one', 'morning', 'from', 'uneasy', 'Dreams', 'found']
  const lines = Array.from({ length: LINES }, (_, i) => {
    const n = from + i
    return [7, 5, 3, 2].map((step, at) => names[(n * step + at) % names.length]).join(', ')
  })
  for (let partition = 0; partition < PARTITIONS; partition++) {
    const mine = lines.filter((_, i) => i % PARTITIONS === partition)
    const records = mine.map((line, i) => ({
      timestamp: BASE_TIME + from + i,
      key: null,
      value: Buffer.from(line),
    }))
    await appendBatch(at, INPUT, partition, records)
  }
  return lines.flatMap((line) => line.toLowerCase().split(', '))
}

/** Waits until the output topic has `total` counts, one per input word, and returns them. */
async function counted(at: Endpoint, demo: Program, total: number): Promise<Counts> {
  let isOver = false
  void demo.ended.then(() => {
    isOver = true
  })
  const deadline = performance.now() + 60_000
  for (;;) {
    const found = await written(at)
    const count = Object.values(found).reduce((sum, { length }) => sum + length, 0)
    if (count >= total) return found
    if (isOver || performance.now() > deadline) {
      throw new Error(`${count} of ${total} counts:\n${logTail(demo.logFile)}`)
    }
    await sleep(200)
  }
}

async function written(at: Endpoint): Promise<Counts> {
  const counts: Record<string, number[]> = {}
  for (const { records } of await readTopic(at, OUTPUT, PARTITIONS)) {
    for (const { key, value } of records) {
      const word = Buffer.from(key!, 'base64').toString()
      counts[word] ??= []
      counts[word].push(Number(Buffer.from(value!, 'base64').readBigInt64BE()))
    }
  }
  return counts
}

/** Returns the expected counts: 1, 2, 3 and so on for the occurrences of each word. */
function countsOf(words: readonly string[]): Counts {
  const counts: Record<string, number[]> = {}
  for (const word of words) {
    counts[word] ??= []
    counts[word].push(counts[word].length + 1)
  }
  return counts
}

/**
 * Checks the internal topics that Streams created: a compacted changelog topic, and a repartition
 * topic from which Streams deletes records.
 */
async function internalTopics(objections: Objections, at: Endpoint): Promise<void> {
  const all = list(await send(at, 'Metadata', 8, { topics: null }), 'topics')
  for (const [kind, policy] of [
    ['changelog', 'compact'],
    ['repartition', 'delete'],
  ] as const) {
    const [topic, ...others] = all.filter(({ name }) => String(name).endsWith(`-${kind}`))
    objections.expect(`there is one ${kind} topic`, topic !== undefined && others.length === 0)
    if (topic === undefined) continue
    objections.equal(`${kind} partitions`, list(topic, 'partitions').length, PARTITIONS)
    const name = String(topic['name'])
    objections.equal(`${kind} cleanup.policy`, await configOf(at, name, 'cleanup.policy'), policy)
    if (kind === 'repartition') await purged(at, name)
  }
}

/** Waits until Streams has deleted processed records from the repartition topic. */
async function purged(at: Endpoint, topic: string): Promise<void> {
  await until(`records deleted from ${topic}`, 20_000, async () => {
    const partitions = [0, 1].map((partitionIndex) => ({ partitionIndex, timestamp: -2 }))
    const request = { replicaId: -1, isolationLevel: 0, topics: [{ name: topic, partitions }] }
    const response = await send(at, 'ListOffsets', 6, request)
    return list(list(response, 'topics')[0]!, 'partitions').some(({ offset }) => Number(offset) > 0)
  })
}

async function configOf(at: Endpoint, topic: string, name: string): Promise<unknown> {
  const resources = [{ resourceType: 2, resourceName: topic, configurationKeys: [name] }]
  const response = await send(at, 'DescribeConfigs', 4, { resources })
  const [config] = list(list(response, 'results')[0]!, 'configs')
  return config?.['value']
}
