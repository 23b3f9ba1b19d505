// The explanations of the cases that the generated chains do not have.
import { expect, test } from 'vitest'
import { Fetch } from '../../../protocol/api/01-fetch.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { Consumer } from '../../../src/client/consumer/consumer.ts'
import { GroupMember } from '../../../src/client/consumer/group-member.ts'
import { produce } from '../../../src/client/producer/produce.ts'
import { commitKey, MAX_JOURNAL_EVENTS } from '../../../src/testing/clients/journal.ts'
import { explainWait } from '../../../src/testing/explain/explanation.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { withoutDiagnostics } from '../../../src/testing/waits/timeout-report.ts'
import { VirtualChain } from './virtual-chain.ts'

const BRIEF = { timeoutMs: 1 }
const billing = {
  group: 'billing',
  clientId: 'billing',
  input: 'orders',
  output: 'invoices',
  handledErrors: 0,
}
const start = () => VirtualChain.start(['orders', 'invoices'])
const headlineOf = async (chain, goal?) => (await chain.failedWait(goal)).split('\n')[1]

/** Returns a member of the group billing that has polled once, and polls no more. */
async function abandoned(chain) {
  const options = { client: chain.client('old'), groupId: 'billing', codecs: new Codecs() }
  const consumer = new Consumer({ ...options, reset: () => 'earliest' })
  consumer.subscribe(['orders'])
  await chain.run(consumer.poll({ timeoutMs: 1000 }))
  return consumer
}

test('names the member that a rebalance waits for, also in a wait for the group', async () => {
  const chain = await start()
  await abandoned(chain)
  chain.reset()
  chain.serve(billing)
  const waits = /rebalancing for .*, and waits for its member old from before the last reset/
  expect(await headlineOf(chain, { group: 'billing' })).toMatch(waits)
  await chain.write('orders', '7')
  expect(await headlineOf(chain)).toMatch(waits)
})

test('names a member that has not fetched since the reset', async () => {
  const chain = await start()
  await abandoned(chain)
  await chain.pass(1000)
  chain.reset()
  await chain.write('orders', '7')
  expect(await headlineOf(chain)).toMatch(/has not fetched since the last reset\. It may be paused/)
})

test('says that a consumer left during an earlier test', async () => {
  const chain = await start()
  await chain.run((await abandoned(chain)).close())
  await chain.pass(100)
  chain.reset()
  await chain.write('orders', '7')
  expect(await headlineOf(chain)).toBe(
    'Group billing has not received orders-0@0: it left the group before the last reset, and has not come back.',
  )
})

test('mentions auto commit only for a consumer that has moved on without a commit', async () => {
  const [healthy, stuck] = [await start(), await start()]
  healthy.serve(billing, 'auto')
  stuck.serve({ ...billing, mistake: 'hangs' }, 'auto')
  for (const chain of [healthy, stuck]) await chain.write('orders', '7')
  expect(await headlineOf(healthy, { group: 'billing' })).toContain('auto.commit.interval.ms=100')
  expect(await headlineOf(stuck, { group: 'billing' })).toMatch(/has not fetched for .* running/)
})

test('lists the failure of a second client that has the same error', async () => {
  const chain = await start()
  await abandoned(chain)
  await chain.write('orders', '7')
  const failure = { api: 'JoinGroup', topics: [], error: 'GROUP_AUTHORIZATION_FAILED', times: 1 }
  const clients = { old: 'billing', sibling: 'billing', mailer: 'mail' }
  for (const [clientId, group] of Object.entries(clients))
    chain.journal.failures.set(clientId, { ...failure, clientId, group, isInjected: false })
  const message = await chain.failedWait()
  expect(message).toContain('Its JoinGroup request failed with GROUP_AUTHORIZATION_FAILED.')
  expect(message.match(/\w+(?= has a problem)/g)).toEqual(['mailer'])
})

test('a missing key that keeps failing does not get the guess about a paused partition', async () => {
  const chain = await VirtualChain.start(['orders', 'invoices'], 3)
  const consumer = await abandoned(chain)
  const send = (clientId, topic, partition) => {
    const record = { key: Buffer.from(`k${partition}`), value: Buffer.from('{}'), partition }
    return chain.run(produce(chain.client(clientId), topic, [record]))
  }
  const retry = async (partition) => {
    consumer.seek({ topic: 'orders', partition }, 0)
    await consumer.poll({ timeoutMs: 1000 })
  }
  // k0 arrives after the most attempts, so it hides the retries of k1 outside the trail of k1.
  await send('samsa-testing', 'orders', 0)
  for (let i = 0; i < 30; i++) await chain.run(retry(0))
  await send('old', 'invoices', 0)
  consumer.pause({ topic: 'orders', partition: 2 })
  await chain.run(consumer.poll({ timeoutMs: 1000 }))
  for (const partition of [1, 2]) await send('samsa-testing', 'orders', partition)
  const client = chain.client()
  void (async () => {
    for (;;) await retry(1).then(() => client.sleep(300))
  })()
  const headline = await headlineOf(chain)
  expect(headline).toMatch(/orders-1@0 \d+ times and never committed it, so its handler probably/)
  expect(headline).not.toContain('paused')
})

test('gives up instead of guessing once the journal is full, until the next reset', async () => {
  const chain = await start()
  await chain.write('orders', '7')
  chain.journal.writes = Array(MAX_JOURNAL_EVENTS).fill(chain.journal.writes[0])
  await chain.write('orders', '8')
  expect(chain.journal.writes).toEqual([])
  expect(await headlineOf(chain)).toMatch(/^Samsa cannot follow the records: it keeps 100,000/)
  chain.reset()
  expect(await headlineOf(chain)).toBe('Nothing was written to any topic since the last reset.')
})

test("names the broker's address, without its random port, if no client has ever sent a request", async () => {
  await using kafka = await startKafka({ topics: { orders: 1, invoices: 1 } })
  await kafka.produce('orders', { key: '7', value: { id: 7 } })
  const { message } = await kafka.waitFor('invoices', undefined, BRIEF).catch((error) => error)
  expect(message.split('\n')).toEqual([
    'No record in topic invoices matched within 1 ms.',
    'The test wrote orders-0@0, but no consumer reads orders.',
    'A service on the way to invoices may not be running.',
    expect.stringContaining(
      'No client has sent a request. Check that the application has started, and connects to kafka.bootstrapServers.',
    ),
    '  orders-0@0  written by the test: key="7" value={"id":7}',
    '  invoices    no writes since the broker started',
    'The topic has no committed records.',
  ])
})

test('splits no emoji, wherever a message shortens a key or a value', async () => {
  await using kafka = await startKafka({ topics: { orders: 1, invoices: 1 } })
  for (const start of ['', 'a']) {
    const text = start + '\u{1F60D}'.repeat(300)
    await kafka.produce('orders', { key: text, value: text })
    await kafka.produce('orders', { value: text })
    for (const topic of ['orders', 'invoices']) {
      const { message } = await kafka.waitFor(topic, () => false, BRIEF).catch((error) => error)
      expect(message + (await kafka.diagnostics(topic))).not.toMatch(/\p{Surrogate}/u)
    }
  }
})

test("keeps the broker's warnings out of a trace", () => {
  const own = 'Timed out.\n  orders  no writes'
  expect(withoutDiagnostics(`${own}\nRecent warnings in the broker's log:\n  WARN x`)).toBe(own)
})

test('stops advising a longer timeout once auto commit would have run', async () => {
  const chain = await start()
  const consumer = await abandoned(chain)
  await chain.write('orders', '7')
  void (async () => {
    for (;;) await consumer.poll({ timeoutMs: 500 })
  })()
  await chain.pass(10_000)
  expect(await headlineOf(chain, { group: 'billing' })).toMatch(/no commit .* may never commit/)
})

test.each([
  ['librdkafka', 'billing', 'Group billing'],
  ['librdkafka', 'rdkafka', 'Group audit or billing'],
  ['aiokafka', 'rdkafka', 'Group audit or billing'],
])('a commit does not clear a retrying %s consumer with the ID %s', async (library, id, group) => {
  const chain = await start()
  chain.serve({ ...billing, clientId: id, mistake: 'throws' })
  chain.serve({ ...billing, group: 'audit', clientId: 'rdkafka', output: undefined }, 'auto')
  await chain.write('orders', '7')
  await chain.pass(500)
  for (const { peer } of chain.journal.tracker.members.byId.values())
    peer.library = library as never
  chain.journal.commits.set(commitKey('billing', 'orders', 0), { offset: 1, at: 0 })
  expect((await headlineOf(chain)).replace(/\d+ times/, 'N times')).toBe(
    `${group} received orders-0@0 N times, so its handler probably fails.`,
  )
})

test('says that the only reader of a record may not be on the way', async () => {
  const chain = await start()
  chain.serve({ ...billing, group: 'audit', clientId: 'audit', output: undefined })
  await chain.write('orders', '7')
  expect(await chain.failedWait()).toMatch(
    /^Group audit received .*\nA service on the way to invoices may not be running\.$/m,
  )
})

const audit = {
  group: 'audit',
  clientId: undefined,
  input: 'orders',
  output: 'audit-log',
  handledErrors: 0,
}

test.each([
  [
    'skips the record',
    { mistake: 'skips' },
    /billing.* received orders-0@0 and committed it\. Since then, clients wrote to audit-log/,
  ],
  [
    'reads another topic',
    { input: 'refunds' },
    /^ +refunds +no writes .*; read by group billing$/m,
  ],
] as const)(
  'names a service that %s, beside one whose output nobody reads',
  async (_, mistake, fact) => {
    const chain = await VirtualChain.start(['orders', 'refunds', 'audit-log', 'invoices'])
    chain.serve(audit)
    chain.serve({ ...billing, clientId: undefined, ...mistake })
    await chain.pass(1000)
    await chain.write('orders', '7')
    expect(await chain.failedWait()).toMatch(fact)
  },
)

test('states the last commit if it is before a received record', async () => {
  const chain = await start()
  await chain.write('orders', '7')
  const consumer = await abandoned(chain)
  await chain.run(consumer.commit([{ topic: 'orders', partition: 0, offset: 0 }]))
  void consumer.poll({ timeoutMs: 60_000 })
  expect(await headlineOf(chain, { group: 'billing' })).toMatch(
    /^Group billing received orders-0@0, but its last commit is offset 0\.$/,
  )
})

test('a wait still rejects with WaitTimeout if its records cannot be compared', async () => {
  await using kafka = await startKafka()
  await kafka.produce('orders', `{"id":${'['.repeat(50_000)}${']'.repeat(50_000)}}`)
  const wait = kafka.waitFor('orders', (one) => one.json<{ id }>().id === 7, BRIEF)
  await expect(wait).rejects.toMatchObject({ code: 'WAIT_TIMEOUT' })
})

test('does not count a response to a Fetch from before its member left the group', async () => {
  const chain = await start()
  const link = chain.harness.link({ clientId: 'old' })
  const member = new GroupMember(chain.client('old'), 'billing', ['orders'])
  await chain.run(member.join())
  const { topicId } = await chain.run(chain.client().topic('orders'))
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }]
  link.send(Fetch, 13, { maxWaitMs: 500, minBytes: 1, topics: [{ topicId, partitions }] })
  await chain.pass(20)
  await chain.run(member.leave())
  await chain.write('orders', '7')
  expect(await headlineOf(chain)).toMatch(/^Group billing has not received orders-0@0: it left/)
})

test('forgets the topics that a group read in an earlier test', async () => {
  const chain = await VirtualChain.start(['orders', 'refunds', 'audit-log', 'invoices'])
  chain.serve({ ...audit, clientId: 'old' }, 'auto')
  const consumer = await abandoned(chain)
  await chain.run(consumer.close())
  await chain.pass(100)
  chain.reset()
  chain.serve({ ...billing, clientId: 'old', input: 'refunds' })
  await chain.pass(1000)
  await chain.write('orders', '7')
  expect(await chain.failedWait()).not.toMatch(/received.* billing|billing.* received/)
})

test('follows the lost key among healthy ones, and only the key that the wait names', async () => {
  const chain = await VirtualChain.start(['orders', 'payments', 'invoices'])
  const shipping = { ...billing, group: 'shipping', input: 'payments', mistake: 'skips' as const }
  for (const one of [{ ...billing, output: 'payments' }, shipping, { ...audit, output: undefined }])
    chain.serve({ ...one, clientId: undefined })
  await chain.pass(1000)
  await chain.write('orders', '1', '7', '9')
  const lost =
    /^Key 7 is in payments, but not in invoices\. Group shipping received payments-0@1 and committed it\./
  const [, headline, next] = (await chain.failedWait()).split('\n')
  expect(headline).toMatch(lost)
  expect(next).toMatch(/^ +orders /)
  await chain.write('payments', '8')
  expect(await headlineOf(chain, { topic: 'invoices', key: '7' })).toMatch(lost)
})

test('a near miss does not hide a consumer that keeps failing', async () => {
  const chain = await start()
  chain.serve({ ...billing, mistake: 'throws' })
  await chain.write('invoices', '7')
  await chain.write('orders', '7')
  const nearMiss = { partition: 0, offset: 0, difference: 'its status differs' }
  expect(await headlineOf(chain, { topic: 'invoices', nearMiss })).toMatch(
    /^Group billing received orders-0@0 \d+ times/,
  )
})

test("shows an application's own topic whose name ends in -changelog", async () => {
  const chain = await VirtualChain.start(['price-changelog', 'invoices'])
  chain.serve({ ...billing, input: 'price-changelog', mistake: 'throws' })
  await chain.write('price-changelog', '7')
  expect(await headlineOf(chain)).toMatch(/^Group billing received price-changelog-0@0 \d+ times/)
})

test.each(['order-events', 'cache-invalidations'])(
  'guesses nothing from the name %s',
  async (topic) => {
    const chain = await VirtualChain.start(['orders', topic, 'invoices'])
    chain.serve({ ...billing, input: 'orders' })
    await chain.write(topic, '7')
    expect(await chain.failedWait()).not.toMatch(/similar|By its name/)
  },
)

test('does not take a consumer that fetches again after each record for one that retries', async () => {
  const chain = await start()
  const consumer = await abandoned(chain)
  await chain.write('orders', ...Array.from({ length: 20 }, (_, i) => String(i)))
  void (async () => {
    for (let offset = 1; ; offset++) {
      while ((await consumer.poll({ timeoutMs: 500 })).length === 0);
      await chain.client().sleep(500)
      await consumer.commit([{ topic: 'orders', partition: 0, offset }])
      consumer.seek({ topic: 'orders', partition: 0 }, offset)
    }
  })()
  expect(await headlineOf(chain)).toMatch(/still committing earlier ones\. It may need a longer/)
})

test('counts a record once for each group towards its limit', async () => {
  const chain = await start()
  for (const group of ['a', 'b']) chain.serve({ ...audit, group, output: undefined })
  await chain.write('orders', '7')
  await chain.pass(1000)
  chain.journal.writes = [{ ...chain.journal.writes[0]!, count: 100_001 }]
  expect(await headlineOf(chain)).toMatch(/^Samsa cannot follow the records/)
})

test('escapes the names and keys in all parts of a report', async () => {
  await using kafka = await startKafka({ topics: { orders: 1 } })
  const text = 'a\u001b[31m\nSECOND'
  await kafka.produce('orders', { key: text, value: 'x' }, { key: 'b', value: 'x' })
  const waits = [
    kafka.waitFor('orders', () => false, BRIEF),
    kafka.waitFor('invoices', undefined, BRIEF),
    kafka.waitForGroup(text, BRIEF),
  ]
  for (const message of await Promise.all(
    waits.map((one) => one.catch((error) => error.message)),
  )) {
    expect(message).not.toContain('\u001b')
    expect(message).not.toMatch(/^SECOND/m)
  }
})

test('names a skipped key although the write of another was retried', async () => {
  const chain = await start()
  chain.serve({ ...billing, mistake: 'skips' })
  await chain.write('orders', '7', '1')
  await chain.pass(1000)
  const retried = chain.journal.writes.at(-1)!
  chain.journal.writes.splice(-1, 0, { ...retried, offset: -1, error: 'NOT_LEADER_OR_FOLLOWER' })
  expect(await headlineOf(chain)).toMatch(/^Key 7 is in orders, but not in invoices. Group billing/)
})

test('does not say that a consumer which hangs after some records is still committing', async () => {
  const chain = await start()
  chain.serve({ ...billing, mistake: 'hangs' })
  await chain.pass(1000)
  await chain.write('orders', '1', '2', '3', '7')
  await chain.pass(1500)
  expect(explainWait(chain.source, { topic: 'invoices' }).headline[0]).toMatch(/has not fetched/)
})

test('follows no keys if some records can no longer be read', async () => {
  const chain = await start()
  chain.serve({ ...billing, mistake: 'skips' })
  await chain.write('orders', '1', '7')
  await chain.pass(1000)
  chain.journal.writes.push({ ...chain.journal.writes.at(-1)!, offset: 5 })
  expect(await chain.failedWait()).not.toContain('Key ')
})

test('shows the size of a value whose schema ID is not in the registry', async () => {
  await using kafka = await startKafka({ schemaRegistry: true })
  await kafka.produce('orders', { value: Uint8Array.of(0, 0, 0, 0, 9, 1) })
  await expect(kafka.waitFor('invoices', undefined, BRIEF)).rejects.toThrow('value=(6 bytes)')
})
