// Generates applications and their test suites, and checks the verdicts of 'failed-send' against
// each application's real reaction to the rejected record.
import { expect, test } from 'vitest'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import type { TestKafka } from '../../../src/testing/index.ts'
import { seedsOf } from '../../support/seeds.ts'
import { eventually, startConsumer, startSender } from '../../testing/hazards/clients.ts'
import { play } from './play-sends.ts'

const REACTIONS = [
  'stops',
  'retries',
  'writes a dead letter',
  'swallows and commits',
  'swallows and keeps polling',
] as const

function generate(seed: number) {
  const random = seededRandom(seed)
  const pick = <const Item>(...items: Item[]): Item => items[randomBelow(random, items.length)]
  return {
    reaction: REACTIONS[seed % REACTIONS.length],
    commits: pick('each record', 'each poll', 'on close'),
    /** The number of inputs that the test sends at once, for each of its steps. */
    steps: pick([1], [2], [1, 1], [2, 1], [1, 3], [1, 1, 1]),
    keys: pick('none', 'distinct', 'random', 'equal'),
    values: pick('distinct', 'equal', 'with an ID', 'random', 'binary'),
    writesAudit: pick('never', 'before', 'after'),
    isNamed: pick(true, false),
    /** A second group reads the input, or an unrelated topic. */
    neighbor: pick<string | null>(null, 'orders', 'news'),
    /** The test reads one of the application's topics. */
    reader: pick<string | null>(null, 'bills', 'audit'),
    othersCommit: pick('never', 'at once', 'unless the test fails', 'at the end'),
    closesEarly: pick(true, false),
    /** The application rereads its input at each start, so it cannot lose a record. */
    neverCommits: pick(false, false, false, true),
    /** The reader of the output is another member of the application's group. */
    sharesGroup: pick(true, false),
  }
}

type Model = ReturnType<typeof generate>

/** Runs the suite once. Returns what became of the rejected record, if one was rejected. */
async function runSuite(model: Model, kafka: TestKafka, seed: number) {
  const { reaction, commits } = model
  const random = seededRandom(seed)
  const id = () => String(10_000_000 + randomBelow(random, 80_000_000))
  const letters = () => id().replaceAll(/\d/g, (digit) => 'klmnopqrst'[digit])
  const keyOf = (n: number) =>
    ({ none: null, distinct: `key-${n}`, random: id(), equal: 'key' })[model.keys]
  const valueOf = (n: number) =>
    ({
      distinct: `bill ${n}`,
      equal: 'bill',
      'with an ID': `bill ${id()}`,
      random: letters(),
      binary: `\0${id()}`,
    })[model.values]

  const join = (groupId: string, topic: string, clientId = 'rdkafka') =>
    startConsumer(kafka, {
      groupId,
      clientId,
      topics: [topic],
      commit: false,
      keepsPosition: topic === 'bills',
    })
  const send = await startSender(kafka, model.isNamed ? 'shop-producer' : 'kafkajs')
  const neighbor = model.neighbor && (await join('dashboard', model.neighbor, 'kgo'))
  const readerGroup = model.sharesGroup && model.reader === 'bills' ? 'billing' : 'test'
  const reader = model.reader && (await join(readerGroup, model.reader, 'sarama'))
  // A later rebalance would deliver the application's input again.
  if (readerGroup === 'billing') await eventually(() => reader.consumer.assignment().length > 0)
  const app = await join('billing', 'orders', model.isNamed ? 'shop-consumer' : 'rdkafka')
  const others = [neighbor, reader].filter((one) => one !== null)
  const written = { orders: 0, news: 1, bills: 0, audit: 0 }
  const letOthersRead = async () => {
    if (neighbor) await eventually(() => neighbor.values.length === written[model.neighbor])
    if (reader) await eventually(() => reader.values.length === written[model.reader])
    if (model.othersCommit === 'at once') for (const one of others) await one.consumer.commit()
  }
  const write = async (topic: string, key: string | null, value: string) => {
    await send(topic, { key, value })
    written[topic]++
    await letOthersRead()
  }

  let [processed, committed, rejected, isRunning] = [0, 0, -1, true]
  const commit = async () => {
    if (processed === committed || model.neverCommits) return
    await app.consumer.commit([{ topic: 'orders', partition: 0, offset: processed }])
    committed = processed
  }
  const handle = async (n: number, key: string | null) => {
    if (model.writesAudit === 'before') await write('audit', key, `seen ${n}`)
    try {
      await write('bills', key, valueOf(n))
    } catch {
      rejected = n
      if (reaction === 'stops') isRunning = false
      if (reaction === 'stops' || reaction === 'swallows and keeps polling') return
      if (reaction === 'retries') await write('bills', key, valueOf(n))
      if (reaction === 'writes a dead letter')
        await send('orders.dlq', { key, value: `order ${n}` })
    }
    if (model.writesAudit === 'after') await write('audit', key, `seen ${n}`)
    processed = n + 1
    if (commits === 'each record') await commit()
  }

  await kafka.produce('news', { key: 'weather', value: 'rain' })
  for (const count of model.steps) {
    const inputs = Array.from({ length: count }, (_, i) => written.orders + i).map((n) => {
      return { n, key: keyOf(n) }
    })
    await kafka.produce('orders', ...inputs.map(({ n, key }) => ({ key, value: `order ${n}` })))
    written.orders += count
    if (isRunning) await eventually(() => app.values.length === written.orders)
    await letOthersRead()
    for (const { n, key } of inputs) if (isRunning) await handle(n, key)
    if (commits === 'each poll') await commit()
    if (!isRunning) await app.stop()
    if (model.closesEarly && written.bills < written.orders) break
  }
  await commit()
  const hasPassed = written.bills === written.orders
  if (model.othersCommit === 'at the end' || (hasPassed && model.othersCommit !== 'never'))
    for (const one of others) await one.consumer.commit()
  return { isLost: reaction.startsWith('swallows') && rejected >= 0 && committed > rejected }
}

/** Whether the requests leave no other explanation for a record that the application has lost. */
function isProvable(model: Model): boolean {
  const { keys, values, neighbor, reader, writesAudit, steps, commits } = model
  const hasOwnKey = keys === 'distinct' || keys === 'random'
  // A group without a commit may be the writer, unless a name or key rules it out.
  const hasRival =
    (model.othersCommit === 'never' || model.othersCommit === 'unless the test fails') &&
    !model.isNamed &&
    (neighbor === 'orders' ||
      (neighbor === 'news' && keys === 'none') ||
      (reader === 'audit' && writesAudit === 'before' && model.othersCommit !== 'never'))
  // The next record may contain the retry, if it is unreadable and the commit has waited for it.
  const mayHaveMerged =
    model.reaction === 'swallows and keeps polling' &&
    !hasOwnKey &&
    (values === 'random' || values === 'binary') &&
    steps[0] === 1 &&
    commits !== 'on close'
  return !hasRival && !mayHaveMerged
}

test.each(seedsOf(1, 160, 1))('judges generated application %i', (seed) =>
  check(generate(seed), seed),
)

test.each(seedsOf(1, 24, 1))('blames no other group for writer %i, which never commits', (seed) => {
  const neighbor = seed % 2 === 0 ? 'orders' : 'news'
  const beside = { neighbor, othersCommit: 'at the end', isNamed: false } as const
  return check({ ...generate(seed), ...beside, neverCommits: true }, seed)
})

async function check(model: Model, seed: number) {
  let isLost = false
  const { verdicts } = await play(async (kafka, execution) => {
    const result = await runSuite(model, kafka, seed * 100 + execution)
    isLost ||= result.isLost
  }, '--chaos-only failed-send --spare-topic audit')
  const allowed = isLost ? ['lost bills'] : ['undecided bills']
  if (isLost && !isProvable(model)) allowed.push('undecided bills')
  if (!model.reaction.startsWith('swallows')) allowed.push('safe bills')
  expect(allowed, JSON.stringify(model)).toContain(verdicts)
}

/** A correct handler, beside code that writes without an input while the handler holds one. */
function generateUnprompted(seed: number) {
  const random = seededRandom(seed)
  const pick = <const Item>(...items: Item[]): Item => items[randomBelow(random, items.length)]
  return {
    source: (['startup loop', 'HTTP handler', 'timer'] as const)[seed % 3],
    sharesProducer: pick(true, false),
    isNamed: pick(true, false),
    topic: pick('mails', 'mails', 'bills'),
    keys: pick('none', 'random', 'counted'),
    values: pick('counted', 'equal', 'random'),
    retries: pick(false, false, true),
    inputs: pick(1, 2),
  }
}

// If its producer never wrote at another time, such code would send the same requests as a handler.
test.each(seedsOf(1, 72, 1))(
  'blames no commit for generated writer %i without input',
  async (seed) => {
    const model = generateUnprompted(seed)
    const { source, topic } = model
    let isDropped = false
    const { verdicts } = await play(async (kafka, execution) => {
      const random = seededRandom(seed * 100 + execution)
      const id = () => String(10_000_000 + randomBelow(random, 80_000_000))
      const clientId = model.isNamed ? 'billing-producer' : 'kafkajs'
      const app = await startConsumer(kafka, { commit: false })
      const send = await startSender(kafka, clientId)
      const other = model.sharesProducer ? send : await startSender(kafka, clientId)
      let count = 0
      const emit = async () => {
        const key = { none: null, random: id(), counted: String(count++) }[model.keys]
        const value = { counted: `mail ${count++}`, equal: 'mail', random: id() }[model.values]
        await other(topic, { key, value }).catch(async () => {
          if (model.retries) await other(topic, { key, value })
          else isDropped = true
        })
      }
      if (source === 'startup loop') await emit()
      for (let n = 0; n < model.inputs; n++) {
        const order = { key: `key-${n}`, value: `order ${n}` }
        await (source === 'HTTP handler' ? other('orders', order) : kafka.produce('orders', order))
        await eventually(() => app.values.length > n)
        if (n === 0 || source !== 'startup loop') await emit()
        const bill = () => send('bills', { key: order.key, value: `bill ${n}` })
        await bill().catch(bill)
        await app.consumer.commit()
        if (source === 'timer') await emit()
      }
    })
    const forbidden = isDropped ? `lost|safe ${topic}` : 'lost'
    expect(verdicts, JSON.stringify(model)).not.toMatch(new RegExp(forbidden))
  },
)
