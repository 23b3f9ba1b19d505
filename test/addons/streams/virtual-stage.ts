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
import { Coordinator } from '../../../src/client/admin.ts'
import { consume, type ConsumedRecord, produce } from '../../../src/client/index.ts'
import { alterTopicConfigs } from '../../../src/client/configs.ts'
import { clientPort } from '../../../src/simulation/cluster.ts'
import { startHarness } from '../../client/cluster-harness.ts'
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
]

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
  const open = new Set<KafkaStreams>()
  const close = async () => {
    for (const streams of open) await pass(streams.close(), 60_000)
    open.clear()
  }
  onTestFinished(close)
  /** Starts an application, without waiting for it. */
  const start = (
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
    const streams = new KafkaStreams(builder.build(), { ...options, ...more })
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
