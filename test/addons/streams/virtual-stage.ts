// Runs streams applications on a simulated cluster, so that seconds and days pass at once.
import assert from 'node:assert/strict'
import { onTestFinished, vi } from 'vitest'
import { Codecs } from '../../../protocol/records/index.ts'
import {
  KafkaStreams,
  type KafkaStreamsOptions,
  StreamsBuilder,
} from '../../../src/addons/streams/index.ts'
import { NETWORK } from '../../../src/addons/streams/options.ts'
import {
  committedOffsetsAndMetadata,
  consume,
  type ConsumedRecord,
  LATEST,
  Link,
  produce,
  topicOffsets,
} from '../../../src/client/index.ts'
import { alterTopicConfigs } from '../../../src/client/admin/configs.ts'
import { clientPort } from '../../../src/simulation/cluster.ts'
import { NodeNetwork } from '../../../src/simulation/simulated-network.ts'
import { startHarness } from '../../client/cluster-harness.ts'
import { Coordinator } from '../../../src/client/connection/coordinator.ts'
import { text } from './stage.ts'

export const HOUR_MS = 3_600_000
export const DAY_MS = 24 * HOUR_MS
/** Reads values that start with their event time. */
export const timed = { ...text, timestamp: (_key, value) => parseInt(value, 10) }

const SETTINGS = [
  'offsets.topic.num.partitions=1',
  'transaction.state.log.num.partitions=1',
  'transaction.state.log.replication.factor=1',
  'transaction.state.log.min.isr=1',
  'log.retention.check.interval.ms=2000',
  'log.initial.task.delay.ms=0',
  'samsa.record.age=timestamp',
]

/** Returns the option that an error of start() prints. */
export function acceptanceIn(message: string): { acceptChanges: string[] } {
  const [, list] = /acceptChanges: \[(.*)\]/.exec(message)!
  return { acceptChanges: list!.split(', ').map((name) => name.slice(1, -1)) }
}

/** Calls `crash` before the nth request that writes or commits. The result ends that, and
 * returns a positive number if there was no crash. */
export function crashAtWrite(nth: number, crash: () => void): () => number {
  const writes = ['Produce', 'OffsetCommit', 'TxnOffsetCommit', 'EndTxn']
  const real = Link.prototype.call
  const spy = vi.spyOn(Link.prototype, 'call').mockImplementation(function (call) {
    if (writes.includes(call.api.name) && --nth === 0) crash()
    return real.call(this, call)
  })
  onTestFinished(() => spy.mockRestore())
  return () => (spy.mockRestore(), nth)
}

export type VirtualStage = Awaited<ReturnType<typeof virtualStage>>

/** Starts one node, which has both coordinators and these topics. Topics are not auto-created. */
export async function virtualStage(topics: Record<string, number>, set: string[] = []) {
  const harness = await startHarness({ set: [...SETTINGS, 'samsa.record.age=timestamp', ...set] })
  const { cluster, admin, pass } = harness
  for (const kind of ['group', 'transaction'] as const)
    await pass(new Coordinator(admin, kind, 'app').find())
  for (const [name, partitions] of Object.entries(topics)) await harness.create(name, partitions)
  /** The warnings, and the messages of the errors that stopped an application. */
  const messages: string[] = []
  vi.spyOn(process, 'emitWarning').mockImplementation((message) => void messages.push(`${message}`))
  const failures: Error[] = []
  const failed = (error) => void (failures.push(error), messages.push(error.message))
  let nextHost = 200
  const open = new Set<KafkaStreams>()
  const close = async () => {
    for (const streams of open) await pass(streams.close(), 60_000)
    open.clear()
  }
  onTestFinished(close)
  const create = (
    define: (builder: StreamsBuilder) => unknown,
    more: Partial<KafkaStreamsOptions> = {},
  ) => {
    const builder = new StreamsBuilder()
    define(builder)
    const options = {
      applicationId: 'app',
      bootstrapServers: `127.0.0.1:${clientPort(1)}`,
      clock: cluster.clock,
      [NETWORK]: cluster.wires.shared,
      failed,
    }
    return new KafkaStreams(builder.build(), { ...options, ...more })
  }
  /** Starts an application, without waiting for it. */
  const start = (...how: Parameters<typeof create>) => {
    const streams = create(...how)
    open.add(streams)
    streams.start().catch(failed)
    return streams
  }
  const records = async (topic: string, partitions?: number[]) => {
    const found: ConsumedRecord[] = []
    const read = async () => {
      admin.invalidateTopic(topic)
      for await (const some of consume(admin, topic, {
        codecs: new Codecs(),
        committed: true,
        partitions,
      }))
        found.push(...some)
    }
    await pass(read())
    return found
  }
  return {
    ...harness,
    messages,
    failures,
    start,
    close,
    reset: (...how: Parameters<typeof create>) => pass(create(...how).reset(), 60_000),
    /** Starts an application that `crash` ends like kill -9. */
    startMortal(...[define, more]: Parameters<typeof create>) {
      const network = new NodeNetwork(cluster.wires, nextHost++, cluster.clock)
      let isDead = false
      const warn = (message: string) => isDead || messages.push(message)
      const options = { [NETWORK]: network, closeTimeoutMs: 5000, warn }
      const streams = start(define, { ...options, ...more })
      const crash = () => {
        isDead = true
        network.kill()
        void streams.close()
      }
      return { streams, crash }
    },
    /** Returns the topics with their end offsets, and the offsets of the group `app`. */
    async snapshot() {
      const topics = (await pass(admin.metadata(null))).topics.filter((one) => !one.isInternal)
      const ends = await pass(topicOffsets(admin, topics, LATEST))
      return { ends, committed: await pass(committedOffsetsAndMetadata(admin, 'app')) }
    },
    records,
    now: () => cluster.clock.now(),
    values: async (topic: string) => (await records(topic)).map(({ value }) => `${value}`),
    /** Starts an application, and lets ten seconds pass. */
    async run(...how: Parameters<typeof start>) {
      const streams = start(...how)
      await cluster.pass(10_000)
      return streams
    },
    send(
      topic: string,
      values: unknown[],
      { key = 'k', ...more }: { key?: string | null; partition?: number; timestamp?: number } = {},
    ) {
      const bytes = (one) => (one === null ? null : Buffer.from(`${one}`))
      return pass(
        produce(
          admin,
          topic,
          values.map((value) => ({ key: bytes(key), value: bytes(value), ...more })),
        ),
      )
    },
    async configure(topic: string, name: string, value: string | null) {
      assert.equal((await pass(alterTopicConfigs(admin, topic, [{ name, value }]))).errorCode, 0)
    },
  }
}
