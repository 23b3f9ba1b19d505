// Applies mistakes and faults to running topologies, on virtual time. Within ten seconds, each input
// must be processed, be in the dead letter topic, or be covered by a message that names the topic
// and the cause. After the repair it must arrive, unless a message has reported its loss.
import assert from 'node:assert/strict'
import { test } from 'vitest'
import { randomBelow, seededRandom } from '../../../../base/random.ts'
import { type KafkaStreams, TimeWindows } from '../../../../src/addons/streams/index.ts'
import { NETWORK } from '../../../../src/addons/streams/options.ts'
import { NodeNetwork } from '../../../../src/simulation/simulated-network.ts'
import { seedsOf } from '../../../support/seeds.ts'
import { GUARANTEES, text } from '../stage.ts'
import { acceptanceIn, timed, virtualStage } from '../virtual-stage.ts'
import { having, MISTAKES, OUTPUTS, type Scene, SOURCES } from './mistakes.ts'

const ACLS = [
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found=true',
]
const APP_HOST = 100
const [CHANGELOG, REPARTITION] = ['app-latest-changelog', 'app-moved-repartition']
const latest = (grouped) => grouped.reduce((_, value) => value, { as: 'latest' }).toStream()
const windowed = (stream) =>
  latest(stream.groupByKey().windowedBy(TimeWindows.ofSizeAndGrace(60_000, 600_000))).selectKey(
    ({ key }) => key,
  )
const moved = (stream) => stream.repartition({ name: 'moved' })

/** Each input has its own key, and gives one result with the same key. */
const TOPOLOGIES = {
  copy: { internal: [], define: (stream) => stream },
  async: { internal: [], define: (stream) => stream.mapValuesAsync(async (value) => value) },
  reduce: { internal: [CHANGELOG], define: (stream) => latest(stream.groupByKey()) },
  windows: { internal: [CHANGELOG], define: windowed },
  repartition: { internal: [REPARTITION], define: moved },
  repartitionedWindows: {
    internal: [CHANGELOG, REPARTITION],
    define: (stream) => windowed(moved(stream)),
  },
}

async function setUp(seed: number) {
  const random = seededRandom(seed)
  const pick = <T>(options: readonly T[]): T => options[randomBelow(random, options.length)]
  const shape = pick(Object.keys(TOPOLOGIES))
  const { internal, define } = TOPOLOGIES[shape]
  const possible = Object.keys(MISTAKES).filter(
    (name) => internal.length > 0 || name !== 'deletedInternalTopic',
  )
  const mistakes = [...new Set([pick(possible), pick(possible)])]
  const policy = pick(['fail', 'skip', { deadLetterTopic: 'dead' }] as const)
  const options = {
    processingGuarantee: pick(GUARANTEES),
    groupProtocol: pick(['classic', 'classic', 'streams'] as const),
    stateStoreCacheMaxBytes: pick([0, 1_000_000]),
    failedRecords: policy,
    unreadableRecords: policy,
  }
  const stage = await virtualStage({}, [...ACLS, 'group.streams.initial.rebalance.delay.ms=0'])
  const { cluster } = stage
  const remote = mistakes.includes('offlinePartition') ? pick([...SOURCES, 'out']) : null
  if (remote !== null) {
    cluster.boot(2)
    await cluster.running(2)
  }
  const create = (topic: string) => cluster.createTopic(topic, [1], [topic === remote ? 2 : 1])
  for (const topic of [...SOURCES, ...OUTPUTS]) await create(topic)
  const network = { [NETWORK]: new NodeNetwork(cluster.wires, APP_HOST, cluster.clock) }
  const start = () =>
    stage.start((builder) => define(builder.stream(SOURCES, timed)).to('out', text), {
      ...options,
      ...network,
      // An operator who restarts after a rejection follows its advice.
      ...(stage.messages.at(-1)?.includes('acceptChanges') && acceptanceIn(stage.messages.at(-1)!)),
    })
  return { stage, pick, remote, create, internal, mistakes, options, start, shape }
}

/** Sends inputs, and finds out what became of them. */
function ledgerOf({ stage, options }: Awaited<ReturnType<typeof setUp>>) {
  const waiting = new Set<string>()
  const losses: { message: RegExp; ids?: readonly string[] }[] = []
  let count = 0
  const isReported = (message: RegExp) => stage.messages.some((line) => message.test(line))
  const send = async (topic: string, { aheadMs = 0, padding = 0, partition = 0 } = {}) => {
    const id = `id${count++}`
    stage.admin.invalidateTopic(topic)
    const value = `${stage.now() + aheadMs}${' '.repeat(padding)}`
    const [{ baseOffset }] = await stage.send(topic, [value], { key: id, partition })
    waiting.add(id)
    return { id, name: `the record at offset ${baseOffset} of ${topic}-${partition}` }
  }
  const except = (topics: string[], unavailable: readonly string[]) =>
    topics.filter((topic) => !unavailable.includes(topic))
  return {
    send,
    isReported,
    mayLose: (message: RegExp, ids?: readonly string[]) => void losses.push({ message, ids }),
    async sendToAll(unavailable: readonly string[] = []) {
      for (const topic of except(SOURCES, unavailable))
        for (const partition of [0, 1]) await send(topic, { partition })
    },
    /** Returns the inputs that have neither arrived nor been reported as lost. */
    async missing(unavailable: readonly string[] = []) {
      const arrived = []
      for (const topic of except(OUTPUTS, unavailable))
        arrived.push(...(await stage.records(topic)).map(({ key }) => `${key}`))
      if (options.processingGuarantee === 'exactly_once_v2')
        assert.deepEqual(arrived, [...new Set(arrived)])
      for (const id of arrived) waiting.delete(id)
      const reported = losses.filter(({ message }) => isReported(message))
      return [...waiting].filter((id) => !reported.some(({ ids }) => ids?.includes(id) ?? true))
    },
  }
}

test.each(seedsOf(1, 160, 2))(
  'input moves, or a message explains why not (seed %i)',
  async (seed) => {
    const setup = await setUp(seed)
    const { stage, pick, mistakes, options, shape } = setup
    const { cluster, messages } = stage
    const ledger = ledgerOf(setup)
    const steps = [shape, JSON.stringify(options)]
    const check = (isTrue: boolean, what: string) =>
      assert.ok(isTrue, [what, steps.join(', '), ...messages].join('\n'))
    let streams: KafkaStreams
    /** The index of the current instance's first message. */
    let first = 0
    const start = () => {
      first = messages.length
      streams = setup.start()
    }
    const unnoticed = async (work) => {
      for (const node of [1, 2]) cluster.wires.cut(APP_HOST, node)
      await cluster.pass(600)
      await work()
      for (const node of [1, 2]) cluster.wires.restore(APP_HOST, node)
    }
    const scene: Scene = { ...setup, ...ledger, unnoticed }
    const countOf = (word: string) =>
      messages.slice(first).filter((line) => line.startsWith(word)).length

    start()
    await ledger.sendToAll()
    await cluster.pass(pick([1000, 1100, 1300, 1500, 1700, 1900, 2000, 11_000]))
    check(
      (await ledger.missing()).length === 0 && messages.length === 0,
      'A healthy run must be silent',
    )

    for (const name of mistakes) {
      // An instance cannot know what a topic held that was replaced before its start.
      const isStopped = name !== 'recreatedSource' && pick([false, false, true])
      steps.push(isStopped ? `${name} before a start` : name)
      if (isStopped) await stage.close()
      const before = messages.length
      const { message, isAlwaysReported, unavailable = [], repair } = await MISTAKES[name](scene)
      if (isStopped) start()
      await ledger.sendToAll(unavailable)
      if (options.failedRecords !== 'fail' && !unavailable.includes('orders')) {
        const { id } = await ledger.send('orders', { aheadMs: NaN })
        ledger.mayLose(having('Skipping', 'orders-0 cannot be read'), [id])
      }
      const deadline = cluster.clock.monotonic() + 10_000
      const isExplained = async () =>
        messages.slice(before).some((line) => message.test(line)) ||
        (!isAlwaysReported && (await ledger.missing(unavailable)).length === 0)
      await cluster.pass(1000)
      if (!(await isExplained())) {
        await cluster.pass(deadline - cluster.clock.monotonic())
        check(await isExplained(), `Input is waiting, and no message matches ${message}`)
        // Some faults outlast the request timeout.
        if (seed % 8 === 0) await cluster.pass(35_000)
      }
      const lines = messages.slice(before)
      check(new Set(lines).size === lines.length, 'A message was repeated')
      await repair?.()
      // A recreated source stops a job with state at its first record.
      if (name === 'missingTopic') await ledger.sendToAll()
      for (let seconds = 0; ; seconds++) {
        if (['ERROR', 'NOT_RUNNING'].includes(streams.state)) await stage.close().then(start)
        await cluster.pass(1000)
        const missing = await ledger.missing()
        const isResolved = countOf('Waiting') === countOf('Resolved')
        if (missing.length === 0 && isResolved && streams.state === 'RUNNING') break
        check(seconds < 90, `After the repair, [${missing}] are missing or a wait has not ended`)
      }
    }
  },
)
