// Tests the round 'failed-send' from its calm round to its verdicts, with scripted applications on
// real brokers.
import { randomUUID } from 'node:crypto'
import { expect, test } from 'vitest'
import { Consumer } from '../../../src/client/index.ts'
import { codecs } from '../../support/batches.ts'
import { connect, eventually, startConsumer, startSender } from '../../testing/hazards/clients.ts'
import { play, type Suite } from './play-sends.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

type Send = Awaited<ReturnType<typeof startSender>>
type Handler = (send: Send, input: string, execution: number) => Promise<unknown>

/** Returns a suite that feeds each batch once the application has committed the previous one. */
function relay(handle: Handler, batchesOf = (_execution: number) => ['ab']): Suite {
  return async (kafka, execution) => {
    const [app, send] = [await startConsumer(kafka, { commit: false }), await startSender(kafka)]
    for (const batch of batchesOf(execution)) {
      await kafka.produce('orders', ...batch.split(''))
      await eventually(() => app.values.length === batch.length)
      for (const input of app.values.splice(0)) await handle(send, input, execution)
      await app.consumer.commit()
    }
  }
}

const twice = (send: () => Promise<unknown>) => send().catch(send)
const swallowing: Handler = (send, input) => send('bills', input).catch(String)
const rebuilding: Handler = (send, input) => twice(() => send('bills', `${input} ${randomUUID()}`))

sampledTest(4).each<[string, string, Handler]>([
  [
    'loses two binary records',
    'lost bills',
    (send, input) => send('bills', `\0pick ${input}`, `\0pack ${input}`).catch(String),
  ],
  [
    'loses one of several equal records',
    'lost bills',
    (send) => send('bills', 'tick', 'tick').catch(String),
  ],
  [
    'retries one of several equal records',
    'safe bills',
    (send) => twice(() => send('bills', 'tick')),
  ],
  ['retries with a new ID', 'safe bills', rebuilding],
  [
    'retries with another text',
    'undecided bills',
    (send, input) => send('bills', input).catch(() => send('bills', 'again')),
  ],
  [
    'writes a dead letter',
    'safe bills',
    (send, input) => send('bills', input).catch(() => send('dlq', 'error')),
  ],
  [
    'writes to a spare topic',
    'undecided bills',
    (send, input) => send('bills', input).catch(() => send('later', input)),
  ],
  [
    'loses one of two outputs',
    'safe audit, lost bills',
    async (send, input) => {
      await twice(() => send('audit', input))
      await swallowing(send, input, 0)
    },
  ],
  [
    'always writes to a topic with "error" in its name',
    'lost bills, safe error-rates',
    async (send, input) => {
      await swallowing(send, input, 0)
      await twice(() => send('error-rates', input))
    },
  ],
  [
    'records the failure in place of its usual record',
    'undecided bills, safe audit',
    async (send, input) => {
      const status = await send('bills', input).then(
        () => 'sent',
        () => 'pending',
      )
      await twice(() => send('audit', `${input} ${status}`))
    },
  ],
  [
    'rebuilds a varying number of binary records',
    'undecided bills',
    async (send, _, execution) => {
      for (let i = execution === 0 ? 3 : 2; i > 0; i--)
        await twice(() => send('bills', `\0${randomUUID()}`))
    },
  ],
  [
    'loses a record in a topic with random letters',
    'lost out-y',
    (send, input, execution) => send(`out-${'xyz'[execution]}`, input).catch(String),
  ],
])('an application that %s gets the verdicts "%s"', async (_, verdicts, handle) => {
  expect(await play(relay(handle))).toMatchObject({ verdicts })
})

fullTest.each<[string, string, Handler, string[]]>([
  ['stops early', 'safe bills', rebuilding, ['a']],
  ['sends more input', 'lost bills', swallowing, ['a', 'b', 'c']],
  ['sends its input again', 'undecided bills', swallowing, ['a', 'a']],
  ['shares no checkpoint', 'undecided bills', swallowing, ['abc']],
])('a test that %s gets the verdict "%s"', async (_, verdicts, handle, batches) => {
  const suite = relay(handle, (execution) => (execution === 0 ? ['a', 'b'] : batches))
  expect(await play(suite)).toMatchObject({ verdicts })
})

fullTest('tries an output after a readiness record', async () => {
  const { verdicts } = await play(async (kafka, execution) => {
    await (
      await startSender(kafka)
    )('bills', 'ready?')
    await relay(swallowing)(kafka, execution)
  })
  expect(verdicts).toBe('lost bills')
})

fullTest('judges an output although the test ends its topic with the same client ID', async () => {
  const { verdicts } = await play(async (kafka, execution) => {
    await relay((send, input) => send('bills', `bill ${input}`).catch(String))(kafka, execution)
    const own = await startSender(kafka)
    if (execution === 0) await own('bills', 'end')
  })
  expect(verdicts).toBe('lost bills')
})

fullTest('tries a send that began before the commit, however late it arrives', async () => {
  const { verdicts } = await play(async (kafka) => {
    const [app, send] = [await startConsumer(kafka, { commit: false }), await startSender(kafka)]
    await kafka.produce('orders', 'a')
    await eventually(() => app.values.length === 1)
    const timestamp = Date.now()
    await eventually(() => Date.now() > timestamp)
    await app.consumer.commit()
    await send('bills', { key: 'a', value: 'bill', timestamp: String(timestamp) }).catch(String)
  })
  expect(verdicts).toBe('lost bills')
})

/** Each application starts with the uncommitted inputs a and b. */
sampledTest(4).each<[string, string, (given) => Promise<unknown>]>([
  ['never commits anyway', 'undecided bills', ({ send }) => send('bills', 'a').catch(String)],
  [
    'logs the error, and is closed by its test',
    'undecided bills',
    ({ send, commit }) => send('bills', 'a').then(commit, String),
  ],
  [
    'stops, although its test has more input',
    'safe bills',
    async ({ kafka, app, send, commit }) => {
      const isRunning = await send('bills', 'a').then(
        () => commit().then(() => true),
        () => app.stop(),
      )
      await kafka.produce('orders', 'c')
      if (isRunning) await eventually(() => app.values.length === 3)
    },
  ],
  [
    'is closed by its test, and started again by the next',
    'undecided bills',
    async ({ kafka, app, send, commit }) => {
      await send('bills', 'a').then(commit, String)
      await app.stop()
      await kafka.produce('orders', 'c')
      const next = await startConsumer(kafka, { commit: false })
      await eventually(() => next.values.includes('c'))
      for (const input of next.values) await send('bills', input)
      await next.consumer.commit()
    },
  ],
  [
    'continues, and is closed before its periodic commit',
    'undecided bills',
    async ({ send, commit, execution }) => {
      for (const input of 'ab') await swallowing(send, input, execution)
      if (execution === 0) await commit()
    },
  ],
  [
    'reaches its periodic commit only in the failing test',
    'lost bills',
    async ({ send, commit, execution }) => {
      for (const input of 'ab') await swallowing(send, input, execution)
      if (execution > 0) await commit()
    },
  ],
  [
    'skips the input after a restart',
    'undecided bills',
    ({ kafka, app, send, commit }) =>
      send('bills', 'a').then(commit, async () => {
        await app.stop()
        const next = await startConsumer(kafka, { commit: false })
        await eventually(() => next.values.length === 2)
        await next.consumer.commit()
      }),
  ],
  [
    'reads the input again, and then needs no write',
    'undecided dlq',
    ({ send, reread, commit }) => send('dlq', 'a').catch(reread).then(commit),
  ],
  [
    'seeks back after its commit',
    'undecided bills',
    ({ send, reread, commit }) => {
      const bill = () => send('bills', `a ${randomUUID()}`)
      return bill()
        .catch(() => commit().then(reread).then(bill))
        .then(commit)
    },
  ],
  [
    'writes one dead letter for two records',
    'undecided bills',
    ({ send, commit }) =>
      send('bills', 'a', 'b')
        .catch(() => send('dlq', 'a'))
        .then(commit),
  ],
  [
    'writes one dead letter, and drops the rest of its poll',
    'undecided bills',
    ({ send, commit }) =>
      send('bills', 'a')
        .then(
          () => send('bills', 'b'),
          () => send('dlq', 'a'),
        )
        .then(commit),
  ],
  [
    'reuses the sequence number of an accepted batch',
    'undecided parcels',
    async ({ kafka, commit }) => {
      // After an error, kafkajs rolls back the sequence numbers of all partitions in the request.
      const send = await startSender(kafka, 'sender', true)
      for (const value of 'ab') {
        await send('parcels', { partition: 0, value }, { partition: 1, value }).catch(() =>
          send('dlq', value),
        )
      }
      await commit()
    },
  ],
  [
    'only audits the input of a writer with manual assignment',
    'undecided bills',
    async ({ kafka, send, commit }) => {
      const assign = [{ topic: 'orders', partition: 0 }]
      const writer = await startConsumer(kafka, {
        clientId: 'sender',
        groupId: 'writer',
        assign,
        commit: false,
      })
      await eventually(() => writer.values.length === 2)
      await send('bills', 'a').then(commit, commit)
    },
  ],
  [
    'withholds its commit, and merges the retry into its next binary record',
    'undecided bills',
    async ({ kafka, app, send, commit }) => {
      const flush = () => send('bills', `\0${randomUUID()}`).then(commit, String)
      await flush()
      await kafka.produce('orders', 'c')
      await eventually(() => app.values.length === 3)
      await flush()
    },
  ],
  [
    'makes another service write dead letters',
    'undecided bills',
    async ({ kafka, send, commit }) => {
      const other = await startSender(kafka, 'shipping')
      await send('bills', 'a')
        .catch(() => other('errors', 'no bill', 'no bill'))
        .then(commit)
    },
  ],
  [
    'merges the retry into its next record',
    'undecided bills',
    ({ send, commit }) =>
      send('bills', 'a')
        .then(
          () => send('bills', 'b'),
          () => send('bills', 'a,b'),
        )
        .then(commit),
  ],
  [
    'gives the next input the number of the lost one',
    'undecided bills',
    async ({ send, commit }) => {
      const next = await send('bills', '1').then(
        () => '2',
        () => '1',
      )
      await send('bills', next).then(commit)
    },
  ],
  [
    'repeats its records beyond the limit of a recording',
    'undecided bills',
    ({ send, commit }) => {
      const catalog = () => send('bills', ...Array.from({ length: 600 }, (_, i) => `item ${i}`))
      return catalog().then(catalog, catalog).then(commit)
    },
  ],
])('a consumer that %s gets the verdict "%s"', async (_, verdicts, react) => {
  const result = await play(async (kafka, execution) => {
    const [app, send] = [await startConsumer(kafka, { commit: false }), await startSender(kafka)]
    await kafka.produce('orders', 'a', 'b')
    await eventually(() => app.values.length === 2)
    const reread = () => {
      app.consumer.seek({ topic: 'orders', partition: 0 }, 0)
      return eventually(() => app.values.length === 4)
    }
    await react({ kafka, app, send, execution, reread, commit: () => app.consumer.commit() })
  })
  expect(result).toMatchObject({ verdicts })
})

fullTest('explains why a consumer that exits without committing is undecided', async () => {
  const { text, verdicts } = await play(async (kafka) => {
    const [client, send] = [await connect(kafka), await startSender(kafka)]
    const consumer = new Consumer({ client, codecs, groupId: 'billing', reset: () => 'earliest' })
    consumer.subscribe(['orders'])
    await kafka.produce('orders', 'a')
    while ((await consumer.poll({ timeoutMs: 100 })).length === 0);
    await send('bills', 'a').then(
      () => consumer.commit(),
      () => client.close(),
    )
    await consumer.close().catch(String)
  })
  expect(verdicts).toBe('undecided bills')
  expect(text.replaceAll(/\s+/g, ' ')).toContain('stopped itself or the test ended it')
})

fullTest.each([
  ['has another name', 'orders', 'k', 'billing-producer', 'lost bills'],
  ['holds another key', 'news', 'other', 'rdkafka', 'lost bills'],
  ['may be the writer', 'news', 'k', 'rdkafka', 'undecided bills'],
])('a loss while a second group %s', async (_, topic, key, clientId, expected) => {
  const { text, verdicts } = await play(async (kafka, execution) => {
    const second = await startConsumer(kafka, {
      groupId: 'dashboard',
      clientId: 'rdkafka',
      topics: [topic],
      commit: false,
    })
    await kafka.produce(topic, { key, value: 'a' })
    await eventually(() => second.values.length === 1)
    if (topic !== 'orders') await kafka.produce('orders', { key: 'k', value: 'a' })
    const app = await startConsumer(kafka, { commit: false })
    await eventually(() => app.values.length === 1)
    const send = await startSender(kafka, clientId)
    await send('bills', { key: 'k', value: 'bill' }).catch(String)
    await app.consumer.commit()
    if (execution === 0) await second.consumer.commit()
  })
  expect(verdicts).toBe(expected)
  if (expected === 'lost bills') expect(text).not.toContain('dashboard')
})

fullTest('does not suggest sparing the group that has lost a record', async () => {
  const { text, results } = await play(async (kafka, execution) => {
    const reader = await startConsumer(kafka, { groupId: 'test', topics: ['bills'] })
    await relay(swallowing)(kafka, execution)
    await eventually(() => reader.values.includes('b'))
  })
  expect(text).toContain('LOST')
  expect(text + JSON.stringify(results)).not.toMatch(/--spare-(readers|group)/)
})

test('rejects no input of overlapping tests', async () => {
  const { text, executions } = await play(async (kafka) => {
    for (const topic of [`input-${randomUUID()}`, `input-${randomUUID()}`]) {
      await (
        await startSender(kafka)
      )(topic, 'hello')
      const sink = await startConsumer(kafka, { groupId: topic, topics: [topic], commit: false })
      await eventually(() => sink.values.length === 1)
    }
  })
  expect(text).toMatch(/not tried\s+Similar clients wrote to several topics named input-\*/)
  expect(executions).toBe(1)
})

fullTest("does not take a test's next input for an output of the test's reader", async () => {
  const { text } = await play(async (kafka) => {
    const [app, send] = [
      await startConsumer(kafka, { commit: false }),
      await startSender(kafka, 'app'),
    ]
    const reader = await startConsumer(kafka, { groupId: 'test', topics: ['bills'], commit: false })
    for (const count of [1, 2]) {
      await (
        await startSender(kafka)
      )('orders', String(count))
      await eventually(() => app.values.length === count)
      await twice(() => send('bills', String(count)))
      await app.consumer.commit()
      await eventually(() => reader.values.length === count)
    }
  })
  expect(text).toMatch(/tried 1 of 1 output\s+safe +bills/)
  expect(text).not.toMatch(/LOST|--spare-readers orders/)
})

fullTest.each([
  ['--chaos-basic', 6, 'tried 2 of 3 outputs'],
  ['--chaos-only failed-send', 7, 'tried 3 of 3 outputs'],
])('%s takes %i executions for three lost outputs', async (flags, count, summary) => {
  const suite = relay(async (send, input) => {
    for (const topic of ['bills', 'mails', 'labels']) await send(topic, input).catch(String)
  })
  const { text, executions } = await play(suite, flags)
  expect(text).toContain(summary)
  expect(executions).toBe(count)
})

fullTest.each([
  ['its key', { key: 'key-1', value: 'bill' }, 'lost bills'],
  ['its value', { value: 'order 4711' }, 'lost bills'],
  ['its key in the value', { value: 'bill for key-1' }, 'lost bills'],
  ['a key from its value', { key: '4711', value: 'bill' }, 'lost bills'],
  ['nothing', { key: '7', value: 'bill' }, 'undecided bills'],
])('a producer that writes the input, and then %s', async (_, bill, expected) => {
  const { text, verdicts } = await play(async (kafka) => {
    const [app, send] = [await startConsumer(kafka, { commit: false }), await startSender(kafka)]
    await send('orders', { key: 'key-1', value: 'order 4711' })
    await eventually(() => app.values.length === 1)
    await send('bills', bill).catch(String)
    await app.consumer.commit()
  })
  expect(verdicts).toBe(expected)
  expect(/also writes\s+without\s+an\s+input/.test(text)).toBe(expected !== 'lost bills')
})

fullTest(
  'names a skipped topic that the same consumer reads, even if the round fails',
  async () => {
    const { text, results } = await play(async (kafka) => {
      const app = await startConsumer(kafka, { topics: ['orders', 'audit'], commit: false })
      const send = await startSender(kafka)
      await kafka.produce('orders', 'a')
      await eventually(() => app.values.length === 1)
      await send('audit', 'a')
      await send('bills', 'a').catch(String)
      await app.consumer.commit()
    })
    expect(text).toMatch(/tried 1 of 1 output, skipped 1 other topic.*LOST/s)
    expect(text).toMatch(/Not tried: A consumer of group billing reads both orders and audit/)
    expect(JSON.stringify(results)).not.toContain('--spare-readers')
  },
)

fullTest.each([
  ['of the same group', ['news', 'orders']],
  ['of another group', ['orders']],
])('lists the input that the verdict names, beside a topic %s', async (_, topics) => {
  const { results } = await play(async (kafka) => {
    const app = await startConsumer(kafka, { topics, commit: false })
    const other = topics.includes('news')
      ? app
      : await startConsumer(kafka, { groupId: 'other', topics: ['news'], commit: false })
    await kafka.produce('news', 'rain')
    await eventually(() => other.values.includes('rain'))
    await kafka.produce('orders', { key: 'k', value: 'a' })
    await eventually(() => app.values.includes('a'))
    const send = await startSender(kafka)
    await send('bills', { key: 'k', value: 'bill' }).catch(String)
    await app.consumer.commit()
  })
  expect(results.at(-1)).toMatchObject({
    outputs: [{ input: 'orders' }],
    brokerVerdicts: [{ event: { topic: 'orders' } }],
  })
})

fullTest.each([
  [false, /LOST +bills/],
  [true, /not tried.*same\s+connection.*fault\s+rule/s],
])('an output that another member reads (shared producer: %s)', async (isShared, expected) => {
  const { text } = await play(async (kafka) => {
    const next = await startConsumer(kafka, { clientId: 'next', topics: ['bills'] })
    await eventually(() => next.consumer.assignment().length > 0)
    const [app, send] = [await startConsumer(kafka, { commit: false }), await startSender(kafka)]
    await (isShared ? send('orders', 'a') : kafka.produce('orders', 'a'))
    await eventually(() => app.values.length === 1)
    await send('bills', 'a').catch(String)
    await app.consumer.commit()
  })
  expect(text).toMatch(expected)
  expect(text).not.toContain('--spare-readers')
})

// The writers of kafka-go share their connections by default.
fullTest.each([
  [true, 'The writes to orders and bills came over the same connection'],
  [false, 'The writes to orders and bills have the same client ID (sender)'],
])('says what the input and a possible output share (connection: %s)', async (isShared, reason) => {
  const { text } = await play(async (kafka) => {
    const [app, send] = [await startConsumer(kafka, { commit: false }), await startSender(kafka)]
    const reader = await startConsumer(kafka, { groupId: 'test', topics: ['bills', 'news'] })
    await send('news', 'joined')
    await eventually(() => reader.values.length === 1)
    await kafka.waitForNoLag('test')
    await send('orders', 'a')
    await eventually(() => app.values.length === 1)
    await (isShared ? send : await startSender(kafka))('bills', 'a')
  })
  expect(text.replaceAll(/\s+/g, ' ')).toContain(reason)
})

fullTest('says so if the repetition of a loss rejected no write', async () => {
  const { results } = await play(
    relay((send, input, execution) =>
      execution < 2 ? swallowing(send, input, 0) : Promise.resolve(),
    ),
  )
  expect(results.at(-1)).toMatchObject({
    outcome: 'flaky',
    reason: expect.stringContaining('the hazard did not fire in the repetition'),
  })
})
