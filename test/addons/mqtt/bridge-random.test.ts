// Applies random mistakes and faults to a running bridge. Ten seconds later, each input must be
// delivered, be a dead letter, or have a warning with its topic and the cause. After the repair, the
// bridge must deliver everything that the fault has not destroyed, and say that it has recovered.
import assert from 'node:assert/strict'
import { test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { seedsOf } from '../../support/seeds.ts'
import { type FaultyBridge, prepareBridge, TOPICS } from './faulty-bridge.ts'

interface Fault {
  readonly cause: RegExp
  /** The topics whose inputs the fault may destroy. */
  readonly destroys?: readonly string[]
  readonly repair: () => unknown
}

const INBOUND = ['doors', 'lamps']
const DAY = 86_400_000
const apiOf = (topic) => (topic === 'commands' ? 'Fetch' : 'Produce')

function injected({ faults }: FaultyBridge, cause, ...rules): Fault {
  const added = rules.map((rule) => faults.add(rule))
  return { cause, repair: () => added.forEach((one) => one.remove()) }
}

type Mistake = (world: FaultyBridge, topic: string, send: () => Promise<void>) => Promise<Fault>

/** These can also precede the start of the bridge. */
const OF_TOPICS: Record<string, Mistake> = {
  async missing(world, topic) {
    await world.remove(topic)
    return { cause: /topic is missing/, repair: () => world.create(topic) }
  },
  async offline(world, topic) {
    world.offline.add(topic)
    const rule = {
      api: apiOf(topic),
      topic,
      partition: 0,
      then: { error: 'NOT_LEADER_OR_FOLLOWER' },
    }
    const { cause, repair } = injected(world, /Partition 0 is offline/, rule)
    return { cause, repair: () => [repair(), world.offline.delete(topic)] }
  },
  async denied(world, topic) {
    const then = { error: 'TOPIC_AUTHORIZATION_FAILED' }
    return injected(world, /TOPIC_AUTHORIZATION_FAILED/, { api: apiOf(topic), topic, then })
  },
  async hidden(world, topic, send) {
    world.hidden.add(topic)
    const { cause, repair } = await OF_TOPICS.denied(world, topic, send)
    return { cause, repair: () => [repair(), world.hidden.delete(topic)] }
  },
  async degraded(world, topic) {
    const error = topic === 'commands' ? 'KAFKA_STORAGE_ERROR' : 'NOT_ENOUGH_REPLICAS'
    return injected(world, new RegExp(error), { api: apiOf(topic), topic, then: { error } })
  },
}

const OTHERS: Record<string, Mistake> = {
  async recreated(world, topic, send) {
    if (topic === 'commands') await unread(world, send)
    await world.remove(topic)
    await world.create(topic)
    world.faults.clear()
    return { cause: /deleted and created again/, repair() {} }
  },
  async retention(world, _, send) {
    await unread(world, send)
    await world.expireCommands()
    world.faults.clear()
    return { cause: /were deleted before/, repair() {} }
  },
  async slowKafka(world, topic) {
    const { cause, repair } = injected(world, /Kafka is not responding/, {
      api: apiOf(topic),
      then: { delay: 14_000 },
    })
    return { cause, repair: () => Promise.all([repair(), world.pass(14_000)]) }
  },
  async kafkaDown(world) {
    const apis = ['ApiVersions', 'Metadata', 'Produce', 'Fetch', 'OffsetCommit']
    return injected(world, /Kafka is running/, ...apis.map((api) => ({ api, then: 'disconnect' })))
  },
  async lostSession({ mqtt }) {
    mqtt.crash()
    return { cause: /lost the session/, destroys: INBOUND, repair() {} }
  },
  async lostSubscriptions({ mqtt }) {
    mqtt.crash({ keepsSession: true })
    return { cause: /Cannot reach the MQTT broker/, destroys: INBOUND, repair() {} }
  },
  async frozenMqtt({ mqtt }) {
    mqtt.isFrozen = true
    return {
      cause: /broker is not responding/,
      repair: () => mqtt.thaw(),
    }
  },
  async secondBridge(world, _, send) {
    const second = world.startSecond()
    await world.pass(2000)
    await send()
    await world.pass(3000)
    return {
      cause: /using the client id/,
      destroys: INBOUND,
      repair: () => world.done(second.stop()),
    }
  },
}

/** Sends inputs while the bridge cannot fetch, so that the caller can destroy the commands. */
async function unread(world, send) {
  world.faults.add({ api: 'Fetch', then: { error: 'NOT_LEADER_OR_FOLLOWER' } })
  await world.pass(600)
  for (const input of await send()) input.mayBeLost = input.topic === 'commands'
}

async function prepare(seed) {
  const random = seededRandom(seed)
  const below = (limit) => random.uint32() % limit
  const pick = (items) => items[below(items.length)]
  const world = await prepareBridge(below(2) === 0)
  const { mqtt, harness } = world
  let inputs = []
  let count = 0
  async function sendOne(topic, isBad) {
    const value = `v${++count}`
    if (topic === 'commands') {
      const timestamp = harness.clock.now() + pick([0, -3 * DAY, DAY / 25])
      await world.command(isBad ? '+' : 'd', value, below(2), timestamp)
    } else {
      const payload = topic === 'lamps' && !isBad ? JSON.stringify({ on: value }) : value
      mqtt.publish(`in/${topic}/${below(4)}`, payload)
    }
    return { topic, value, mayBeLost: false }
  }
  async function send(hasBad = true) {
    const sent = []
    for (const topic of [...INBOUND, 'commands']) {
      if (topic === 'commands' && !world.existing.has(topic)) continue
      for (let left = below(3); left >= 0; left--)
        sent.push(await sendOne(topic, hasBad && !below(3)))
    }
    inputs = [...inputs, ...sent]
    return sent
  }
  async function waiting() {
    const delivered = new Set((await world.delivered()).join().match(/v\d+/g))
    return (inputs = inputs.filter(({ value }) => !delivered.has(value)))
  }
  return { world, below, pick, send, waiting, forget: () => (inputs = []) }
}

test.each(seedsOf(1, 96, 1))('input moves, or a warning says why, with seed %i', async (seed) => {
  const { world, below, pick, send, waiting, forget } = await prepare(seed)
  const history = []
  const check = (isTrue, what) =>
    isTrue ||
    assert.fail(
      [what, `after ${history}`, ...world.lines.map(({ at, text }) => `${at} ${text}`)].join('\n'),
    )
  async function apply(mistakes, topic) {
    const name = pick(Object.keys(mistakes))
    history.push(`${name} ${topic}`)
    return { topic, ...(await mistakes[name](world, topic, send)) }
  }
  async function ofTopics() {
    const faults = []
    for (const topic of new Set([pick(TOPICS), pick(TOPICS)]))
      faults.push(await apply(OF_TOPICS, topic))
    return faults
  }
  const early = below(4) === 0 ? await ofTopics() : undefined
  const bridge = world.start()
  await world.pass(200 + below(1500))
  for (const prepared of [early, undefined]) {
    const faults = prepared ?? (below(2) ? await ofTopics() : [await apply(OTHERS, pick(TOPICS))])
    await send()
    await world.pass(10_000)
    const warnings = world.warnings()
    const isNamed = (topic, { cause }) =>
      warnings.some((one) => one.includes(topic) && cause.test(one))
    for (const { topic, value } of await waiting()) {
      // A dead letter that waits has two warnings: one for its origin, one for the dead-letter topic.
      const isDead =
        isNamed(topic, { cause: /to the dead-letter topic/ }) ||
        isNamed('dead', { cause: /suppressed/ })
      const isCovered = faults.some(
        (one) => isNamed(topic, one) || (isDead && isNamed('topic dead', one)),
      )
      check(isCovered, `No warning for ${value} of ${topic}`)
    }
    if (below(10) === 0) await world.pass(35_000)
    for (const { repair } of faults) await repair()
    await world.pass(6000)
    const mayBeLost = (one) => one.mayBeLost || faults[0].destroys?.includes(one.topic)
    check((await waiting()).every(mayBeLost), 'An input is lost')
    forget()
    await send(false)
    world.mqtt.publish('in/lamps/0', 'not JSON')
    await world.pass(1500)
    check((await waiting()).length === 0, 'The bridge has not recovered')
    // Each cause has one remedy, which ends its warning.
    const open = new Map()
    for (const { level, text } of world.lines) {
      const topic = /Kafka topic (\w+)/.exec(text)?.[1]
      if (level === 'info') open.delete(topic)
      if (topic === undefined || !text.startsWith('Cannot')) continue
      const [remedy, earlier] = [text.split('. ').at(-1), open.get(topic) ?? []]
      check(!earlier.includes(remedy), 'A warning is repeated')
      open.set(topic, [...earlier, remedy])
    }
    check(open.size === 0, 'A warning has no end')
    // The warning about a second bridge ends when a connection has lasted.
    if (history.at(-1).startsWith('second')) await world.pass(12_000)
    world.lines.length = 0
  }
  await world.done(bridge.stop())
})

test.each(seedsOf(1, 16))(
  'a healthy or idle bridge reports nothing, with seed %i',
  async (seed) => {
    const { world, below, send, waiting } = await prepare(seed)
    for (const idleMs of [below(2000), 10_000]) {
      const bridge = world.start()
      await world.pass(200 + below(1000))
      await send(false)
      await world.pass(500 + idleMs)
      assert.deepEqual(await waiting(), [])
      await world.done(bridge.stop())
      await world.expireCommands()
      await send(false)
    }
    const usual = /^(Connected to the MQTT broker|MQTT messages$|Route '[^']*'($| has received no))/
    assert.deepEqual(
      world.lines.filter(({ text }) => !usual.test(text)),
      [],
    )
  },
)
