// Checks that a three-node cluster loses no records under faults. Each node is a process. One node
// at a time, sometimes the active controller, is killed, paused or restarted at random. Meanwhile
// Java, librdkafka and kafkajs clients produce with acks=all and idempotence, and consume in
// groups.
//
// The check examines the logs, not the records that the groups consumed. No acknowledged record may
// be missing, duplicated or out of order, and the replicas must hold the same bytes.
//
// `--minutes=M` sets the duration (default: 1). `--seed=N` selects the sequence of faults.
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { KAFKA_VERSION } from '../../../base/kafka-version.ts'
import { median } from '../../../bench/method/statistics.ts'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { apacheLibs } from '../apache-kafka/libs.ts'
import { sleep, until } from '../../support/until.ts'
import { Child } from './child.ts'
import { acknowledged, compare, type Entry, stored } from './ledger.ts'
import { PYTHON, requireKcat, requirePython } from './prepare.ts'
import { HEAL_MS, SamsaCluster } from './samsa-cluster.ts'
import { JVM } from './toolbox.ts'
import type { Check, Trial } from './trial.ts'

const PARTITIONS = 6
const PER_SECOND = '400'
/** A resumed node reports stale cluster state until it has heard from the other nodes. */
const RESUMED_MS = 1000
/** A response that was in flight when its node was killed may still be read this much later. */
const IN_FLIGHT_MS = 100

export const cluster: Check = {
  name: 'cluster',
  about: 'three nodes under kill -9, SIGSTOP and restarts, and three clients that write to them',
  async run(trial) {
    requirePython('confluent_kafka', 'python3-confluent-kafka')
    requireKcat()
    const nodes = await SamsaCluster.start(trial)
    const writers = await startWriters(trial, nodes)
    await disturb(trial, nodes, writers)
    for (const { child } of writers) void child.signal('SIGTERM')
    for (const { topic, child } of writers) {
      const done = await child.first('done', HEAL_MS)
      judge(trial, { topic, child }, done['sent'], stored(nodes, topic, 'value'))
    }
    await nodes.whole()
    await nodes.command({ name: 'stop' })
    judgeReplicas(trial, nodes.directory)
  },
}

interface Writer {
  readonly topic: string
  readonly child: Child
}

async function startWriters(trial: Trial, nodes: SamsaCluster): Promise<Writer[]> {
  const topics = ['java', 'librdkafka', 'kafkajs'].map((client) => `ledger-${client}`)
  await nodes.createTopics(topics, PARTITIONS)
  const [java, librdkafka, kafkajs] = topics as [string, string, string]
  const program = (...names: string[]): string => path.resolve('test/e2e/real-clients', ...names)
  const at = (topic: string): string[] => [nodes.brokers, topic, `${PARTITIONS}`, PER_SECOND]
  const child = (name: string, command: string, words: readonly string[]) =>
    new Child(trial, name, command, words)
  const jvm = [
    ...JVM,
    '-cp',
    path.join(apacheLibs(KAFKA_VERSION), '*'),
    program('java', 'Ledger.java'),
  ]
  const writers = [
    { topic: java, child: child(java, 'java', [...jvm, ...at(java), 'java-readers']) },
    {
      topic: librdkafka,
      child: child(librdkafka, PYTHON, [program('python', 'ledger.py'), ...at(librdkafka), 'none']),
    },
    {
      topic: kafkajs,
      child: child(kafkajs, process.execPath, [
        program('node', 'ledger.cjs'),
        ...at(kafkajs),
        'kafkajs-readers',
      ]),
    },
  ]
  const member = [program('python', 'member.py'), nodes.brokers, 'librdkafka-readers', librdkafka]
  const reader = child('member.py', PYTHON, member)
  for (const writer of writers) await writer.child.first('acknowledged', HEAL_MS)
  await reader.first('committed', HEAL_MS)
  return writers
}

/** Injects faults one at a time, each after the cluster has recovered from the previous one. */
async function disturb(
  trial: Trial,
  nodes: SamsaCluster,
  writers: readonly Writer[],
): Promise<void> {
  const seed = Number(trial.settings.get('seed') ?? 1)
  const random = seededRandom(seed)
  const end = performance.now() + Number(trial.settings.get('minutes') ?? 1) * 60_000
  const gaps: number[] = []
  const counts = { kill: 0, pause: 0, restart: 0, 'of them the active controller': 0 }
  while (performance.now() < end) {
    const view = await nodes.whole()
    await sleep(randomBelow(random, 1500))
    const ofController = random.float() < 0.3 && (view.controller?.id ?? -1) > 0
    const node = ofController ? view.controller!.id : 1 + randomBelow(random, 3)
    if (node === view.controller?.id) counts['of them the active controller']++
    const draw = random.float()
    if (draw < 0.6) {
      counts.kill++
      const led = view.partitions.filter(({ leader }) => leader === node).map(({ name }) => name)
      const gap = untilWritten(writers, led, nodes.command({ name: 'kill', node }))
      gaps.push(await gap)
      await sleep(randomBelow(random, 3000))
      await nodes.command({ name: 'restart', node })
    } else if (draw < 0.8) {
      counts.pause++
      await nodes.command({ name: 'pause', node })
      await sleep(500 + randomBelow(random, 12_000))
      await nodes.command({ name: 'resume', node })
      await sleep(RESUMED_MS)
    } else {
      counts.restart++
      await nodes.command({ name: 'restart', node })
    }
  }
  const shown = Object.entries(counts).map(([what, count]) => `${what} ${count}`)
  trial.figure(`faults of seed ${seed}`, shown.join(', '))
  if (gaps.length === 0) return
  const [middle, worst] = [median(gaps), Math.max(...gaps)].map(Math.round)
  trial.figure(
    'ms from a kill until all partitions take writes again',
    `${middle}, at most ${worst}`,
  )
  trial.bound('writes go on within 3 s of a kill', worst! <= 3000, gaps.map(Math.round))
}

/** Returns the milliseconds from the kill until each of these partitions acknowledges a record. */
async function untilWritten(
  writers: readonly Writer[],
  partitions: readonly string[],
  killed: Promise<unknown>,
): Promise<number> {
  const from = performance.now()
  await killed
  await sleep(IN_FLIGHT_MS)
  const waiting = new Set(partitions.filter((name) => name.startsWith('ledger-')))
  const read = new Map(writers.map(({ topic, child }) => [topic, acknowledged(child).length]))
  await until(`writes to ${[...waiting].join(', ')}`, HEAL_MS, () => {
    for (const { topic, child } of writers) {
      const all = acknowledged(child)
      for (const [, partition] of all.slice(read.get(topic)))
        waiting.delete(`${topic}-${partition}`)
      read.set(topic, all.length)
    }
    return waiting.size === 0
  })
  return performance.now() - from
}

function judge(trial: Trial, { topic, child }: Writer, sent: unknown, found: Entry[]): void {
  const promised = acknowledged(child)
  const { missing, twice, disordered } = compare(promised, found)
  trial.figure(`${topic}: records sent, acknowledged`, `${String(sent)}, ${promised.length}`)
  trial.equal(`${topic}: no delivery failed`, child.of('failed').slice(0, 3), [])
  trial.expect(
    `${topic}: nothing acknowledged is missing`,
    missing.length === 0,
    missing.slice(0, 5),
  )
  trial.expect(`${topic}: nothing is there twice`, twice.length === 0, twice.slice(0, 5))
  trial.expect(
    `${topic}: each partition is in order`,
    disordered.length === 0,
    disordered.slice(0, 5),
  )
}

/**
 * Compares the replicas of each partition byte for byte. The segments are concatenated first,
 * because a follower may roll its segments at different offsets than the leader.
 */
function judgeReplicas(trial: Trial, directory: string): void {
  const logOf = (node: string, partition: string): Buffer => {
    const place = path.join(directory, node, partition)
    const names = readdirSync(place).filter((name) => name.endsWith('.log'))
    return Buffer.concat(names.toSorted().map((name) => readFileSync(path.join(place, name))))
  }
  const partitions = readdirSync(path.join(directory, 'node1')).filter((name) =>
    /^ledger-\w+-\d+$/.test(name),
  )
  const differing = partitions.filter((partition) => {
    const [one, ...others] = ['node1', 'node2', 'node3'].map((node) => logOf(node, partition))
    return others.some((other) => !other.equals(one!))
  })
  trial.equal('partitions whose replicas differ', differing, [])
  trial.equal('partitions compared', partitions.length, 3 * PARTITIONS)
}
