// Starts an in-process broker and streams applications, which are stopped when the test finishes.
import { expect, onTestFinished } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { connectClient } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import {
  KafkaStreams,
  type KafkaStreamsOptions,
  Serdes,
  type StreamsBuilder,
} from '../../../src/addons/streams/index.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { sampleAt } from '../../support/sample-at.ts'

export const GUARANTEES = ['at_least_once', 'exactly_once_v2'] as const
/** For expensive tests. Tests without a list of guarantees already run with exactly-once. */
export const SAMPLED_GUARANTEES = sampleAt([0], GUARANTEES)
export const PATIENT = { timeoutMs: 300_000 }
export const text = { key: Serdes.string, value: Serdes.string }

export async function stage(topics: Record<string, number>, options = {}) {
  const kafka = await startKafka({ topics, ...options })
  onTestFinished(() => kafka.stop())
  const { bootstrapServers } = kafka
  const [host, port] = bootstrapServers.split(/[:,]/)
  const bootstrap = [{ host: host!, port: Number(port) }]
  const client = await connectClient({ network: tcpNetwork(), clock: systemClock(), bootstrap })
  onTestFinished(() => client.close())
  /** Starts an application. Its failure fails the test, unless `more` has a `failed` handler. */
  const run = async (builder: StreamsBuilder, more: Partial<KafkaStreamsOptions> = {}) => {
    const failures: unknown[] = []
    const failed = (error: unknown) => failures.push(error)
    const streams = new KafkaStreams(builder.build(), {
      applicationId: 'app',
      bootstrapServers,
      failed,
      warn: () => undefined,
      ...more,
    })
    onTestFinished(async () => {
      await streams.close()
      expect(failures).toEqual([])
    })
    await streams.start()
    return streams
  }
  /** Waits until `out` has at least `count` records, and returns all of them as 'key=value'. */
  const results = async (count: number) => {
    await kafka.waitFor('out', (_record, all) => all.length >= count, PATIENT)
    return (await kafka.records('out')).map(({ key, value }) => `${key}=${value}`)
  }
  return { kafka, client, run, results }
}

/** Returns a real clock whose `skip(ms)` immediately fires the timers that are due within `ms`. */
export function skippingClock() {
  const real = systemClock()
  const waiting = new Map<() => void, number>()
  const at = (deadline, run) => {
    const cancel = () => (waiting.delete(ring), alarm.cancel())
    const ring = () => (cancel(), run())
    const alarm = real.at(deadline, ring)
    waiting.set(ring, deadline)
    return { cancel }
  }
  const skip = (ms) => {
    const due = [...waiting].filter(([, deadline]) => deadline <= real.monotonic() + ms)
    for (const [ring] of due) ring()
  }
  return { ...real, at, skip }
}

/** Returns a real clock on which the checks for stalls, which run once per second, come sooner. */
export function impatientClock() {
  const real = systemClock()
  const at = (deadline, run) =>
    real.at(Math.abs(deadline - real.monotonic() - 1000) < 20 ? deadline - 900 : deadline, run)
  return { ...real, at }
}
