// Declares random nested blocks with random set-up, tests and teardown in any Node.js runner. Each
// test, set-up and reset must find exactly what the enclosing set-ups have done.
const assert = require('node:assert/strict')
const { writeSync } = require('node:fs')
const { Kafka, logLevel } = require('kafkajs')

const TOPICS = ['declared', 'a', 'b']
const EMPTY = { topics: { declared: [] }, offsets: {}, faults: 0, maxBytes: undefined }

/** The variant 'reversed' has the opposite order, and 'alone' only one of the tests. */
module.exports = function randomSuite(runner, seed, variant) {
  const random = generator(seed)
  const tree = randomBlock(random, 3, { count: 0 })
  const tests = testsIn(tree)
  const only = variant === 'alone' ? tests[random(tests.length)] : undefined
  runner.describe(`seed ${seed}, ${variant}`, () => {
    let kafka
    const act = (actions) => actAll(kafka, actions)
    const check = async (expected) => assert.deepEqual(await observe(kafka), expected)
    const declare = (block, outer, outerEach) => {
      const state = block.setUp.reduce(applied, outer)
      const each = [...outerEach, ...block.each]
      if (block.each.length > 0) runner.beforeEach(() => act(block.each))
      kafka ??= runner.useKafka({ topics: { declared: 1 } })
      if (block.setUp.length > 0) {
        runner.before(async () => {
          await check(outer)
          await act(block.warmUp)
          if (block.warmUp.length > 0) await kafka.reset()
          await act(block.setUp)
        })
      }
      if (block.teardown.length > 0) {
        runner.after(async () => {
          await kafka.reset()
          await check(state)
          await act(block.teardown)
        })
      }
      const children = block.children.filter((one) => !only || testsIn(one).includes(only))
      for (const child of variant === 'reversed' ? children.toReversed() : children) {
        if (child.children) runner.describe('block', () => declare(child, state, each))
        else {
          runner.it('test', async () => {
            await check(each.reduce(applied, state))
            await act(child.actions)
            if (child.resets) await kafka.reset().then(() => check(state))
            if (runner.reports) writeSync(1, '\nPASSED\n')
          })
        }
      }
    }
    declare(tree, EMPTY, [])
  })
}

/** Returns a function for integers below a limit. */
function generator(seed) {
  let state = seed
  return (limit) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0
    return Math.floor(((Math.imul(state ^ (state >>> 15), 2246822507) >>> 0) / 2 ** 32) * limit)
  }
}

function randomBlock(random, depth, counter) {
  const action = (kinds) => ({
    kind: kinds[random(kinds.length)],
    topic: TOPICS[random(TOPICS.length)],
    value: ++counter.count,
  })
  const actions = (most, kinds = ['produce', 'produce', 'delete', 'commit', 'fault', 'config']) =>
    Array.from({ length: random(most + 1) }, () => action(kinds))
  const child = () =>
    depth > 0 && random(2) === 0
      ? randomBlock(random, depth - 1, counter)
      : { actions: actions(3), resets: random(4) === 0 }
  return {
    setUp: actions(3),
    warmUp: actions(1, ['produce', 'fault']),
    each: actions(1, ['produce']),
    teardown: actions(2),
    children: Array.from({ length: 1 + random(3) }, child),
  }
}

function testsIn(node) {
  return node.children ? node.children.flatMap(testsIn) : [node]
}

function applied(state, { kind, topic, value }) {
  const { [topic]: values, ...topics } = state.topics
  const { [topic]: _, ...offsets } = state.offsets
  if (kind === 'produce')
    return { ...state, topics: { ...topics, [topic]: [...(values ?? []), `${value}`] } }
  if (kind === 'fault') return { ...state, faults: state.faults + 1 }
  if (kind === 'config') return { ...state, maxBytes: `${2000 + value}` }
  if (values === undefined) return state
  if (kind === 'commit') return { ...state, offsets: { ...offsets, [topic]: `${value}` } }
  return topic === 'declared' ? state : { ...state, topics, offsets }
}

async function actAll(kafka, actions) {
  for (const { kind, topic, value } of actions) {
    if (kind === 'produce') await kafka.produce(topic, `${value}`)
    else if (kind === 'fault') kafka.faults.add({ api: 'InitProducerId', then: 'hang' })
    else await withAdmin(kafka, (admin) => administer(admin, kind, topic, value))
  }
}

async function administer(admin, kind, topic, value) {
  if (kind === 'config') {
    const configEntries = [{ name: 'message.max.bytes', value: `${2000 + value}` }]
    return admin.alterConfigs({ resources: [{ type: 4, name: '1', configEntries }] })
  }
  if (!(await admin.listTopics()).includes(topic)) return undefined
  if (kind === 'delete') return topic === 'declared' || admin.deleteTopics({ topics: [topic] })
  return admin.commit(topic, value)
}

function observe(kafka) {
  return withAdmin(kafka, async (admin) => {
    const topics = {}
    for (const name of (await admin.listTopics()).filter((one) => TOPICS.includes(one)))
      topics[name] = (await kafka.records(name)).map(({ value }) => value)
    const committed = await admin.fetchOffsets({ groupId: 'group' })
    const offsets = committed.map(({ topic, partitions }) => [topic, partitions[0].offset])
    const resources = [{ type: 4, name: '1', configNames: ['message.max.bytes'] }]
    const [entry] = (await admin.describeConfigs({ resources })).resources[0].configEntries
    return {
      topics,
      offsets: Object.fromEntries(offsets),
      faults: kafka.faults.list().length,
      maxBytes: entry.isDefault ? undefined : entry.configValue,
    }
  })
}

async function withAdmin(kafka, use) {
  const brokers = [kafka.bootstrapServers]
  const client = new Kafka({
    brokers,
    retry: { initialRetryTime: 5, retries: 12 },
    logLevel: logLevel.NOTHING,
  })
  const admin = client.admin()
  admin.commit = (topic, offset) => commit(client, topic, offset)
  await admin.connect()
  return use(admin).finally(() => admin.disconnect())
}

/** The admin client's setOffsets would start a consumer, and take much longer. */
async function commit(client, topic, offset) {
  const [create] = Object.getOwnPropertySymbols(client).filter((key) =>
    key.description.includes('createCluster'),
  )
  const cluster = client[create]({})
  await cluster.connect()
  try {
    const coordinator = await cluster.findGroupCoordinator({ groupId: 'group' })
    const topics = [{ topic, partitions: [{ partition: 0, offset: `${offset}` }] }]
    await coordinator.offsetCommit({
      groupId: 'group',
      groupGenerationId: -1,
      memberId: '',
      topics,
    })
  } finally {
    await cluster.disconnect()
  }
}
