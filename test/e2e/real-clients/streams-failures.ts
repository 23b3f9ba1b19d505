// Checks a samsa/streams application, in its own process, whose functions throw for some results.
// All other results must arrive. `--brokers=HOST:PORT` uses an existing, empty cluster.
import path from 'node:path'
import { Codecs } from '../../../protocol/records/index.ts'
import { type Client, consume, produce } from '../../../src/client/index.ts'
import { reached } from '../../support/until.ts'
import { createTopics } from '../../../src/client/admin/topics.ts'
import { Child } from './child.ts'
import { open } from './streams-instances.ts'
import type { Check, Trial } from './trial.ts'

const TOPICS = ['orders', 'payments', 'lines', 'joined', 'words', 'ticks', 'dead']
const TIMEOUT_MS = 60_000

export const streamsFailures: Check = {
  name: 'streams-failures',
  about: 'samsa/streams keeps the healthy results when others fail, also across a restart',
  async run(trial) {
    const cluster = await open(trial, [])
    await play(trial, cluster, 'skip', {
      failedRecords: 'skip',
      processingGuarantee: 'at_least_once',
    })
    await play(trial, cluster, 'letters', {
      failedRecords: { deadLetterTopic: 'letters-dead' },
    })
  },
}

async function play(
  trial: Trial,
  { brokers, client }: { brokers: string; client: Client },
  name: string,
  options: object,
): Promise<void> {
  await createTopics(
    client,
    TOPICS.map((topic) => ({ name: `${name}-${topic}`, numPartitions: 1 })),
  )
  const now = Date.now()
  const send = (topic: string, ...records: [key: string, value: string, ms: number][]) =>
    produce(
      client,
      `${name}-${topic}`,
      records.map(([key, value, ms]) => {
        return { key: Buffer.from(key), value: Buffer.from(value), timestamp: now + ms }
      }),
    )
  const expectValues = async (topic: string, expected: readonly string[]) => {
    const read = () => valuesOf(client, `${name}-${topic}`)
    await reached(TIMEOUT_MS, async () => (await read()).length >= expected.length)
    trial.equal(`${name}: values in ${topic}`, (await read()).sort(), expected)
  }
  const program = path.resolve('test/e2e/real-clients/node/failures.mjs')
  const run = async (work: () => Promise<void>) => {
    const args = [program, brokers, name, JSON.stringify(options)]
    const child = new Child(trial, name, process.execPath, args)
    await child.first('started', TIMEOUT_MS)
    await work()
    trial.equal(`${name}: exit code after SIGTERM`, await child.signal('SIGTERM'), 0)
    trial.equal(`${name}: failures`, child.of('failed'), [])
  }

  await run(async () => {
    await send('orders', ['a', 'bad', 0], ['b', 'b', 1], ['c', 'c', 100])
    await send('lines', ['k', 'a bad c', 0])
    await expectValues('joined', ['b'])
    await expectValues('words', ['a', 'c'])
    await expectValues('ticks', ['x', 'z'])
  })
  // Order c triggered the failure of order a. It must be in the changelog and expire later.
  await run(async () => {
    await send('orders', ['d', 'd', 200], ['e', 'e', 300])
    await expectValues('joined', ['b', 'c', 'd'])
    await expectValues('dead', name === 'skip' ? [] : ['a bad c', 'c', 'null'])
  })
}

async function valuesOf(client: Client, topic: string): Promise<string[]> {
  const values: string[] = []
  for await (const records of consume(client, topic, { codecs: new Codecs(), committed: true })) {
    for (const { value } of records) values.push(String(value && Buffer.from(value)))
  }
  return values
}
