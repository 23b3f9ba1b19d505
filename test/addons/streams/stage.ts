// A broker in this process, and applications on it that end with the test.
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

export const GUARANTEES = ['at_least_once', 'exactly_once_v2'] as const
export const PATIENT = { timeoutMs: 300_000 }
export const text = { key: Serdes.string, value: Serdes.string }

export async function stage(topics: Record<string, number>, options = {}) {
  const kafka = await startKafka({ topics, ...options })
  onTestFinished(() => kafka.stop())
  const { bootstrapServers } = kafka
  const [host, port] = bootstrapServers.split(':')
  const bootstrap = [{ host: host!, port: Number(port) }]
  const client = await connectClient({ network: tcpNetwork(), clock: systemClock(), bootstrap })
  onTestFinished(() => client.close())
  /** The test fails if the application does, unless it gives its own `failed`. */
  const run = async (builder: StreamsBuilder, more: Partial<KafkaStreamsOptions> = {}) => {
    const failures: unknown[] = []
    const failed = (error: unknown) => failures.push(error)
    const streams = new KafkaStreams(builder.build(), {
      applicationId: 'app',
      bootstrapServers,
      failed,
      ...more,
    })
    onTestFinished(async () => {
      await streams.close()
      expect(failures).toEqual([])
    })
    await streams.start()
    return streams
  }
  /** All records of `out` as 'key=value', as soon as there are so many. */
  const results = async (count: number) => {
    await kafka.waitFor('out', (_record, all) => all.length >= count, PATIENT)
    return (await kafka.records('out')).map(({ key, value }) => `${key}=${value}`)
  }
  return { kafka, client, run, results }
}

/** Real time, in which `skip` rings the alarms of the next milliseconds at once. */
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
