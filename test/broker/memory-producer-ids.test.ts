// Tests that a broker in memory does not reuse the producer IDs of its predecessors.
import { expect, test } from 'vitest'
import type { BrokerInternals } from '../../src/broker/broker.ts'
import { Kafka, logLevel } from 'kafkajs'
import { silentLogger } from '../../base/logger.ts'
import { startBroker } from '../../src/broker/local-broker.ts'
import { loadConfig } from '../../src/config/load.ts'
import { stablePort } from '../support/port.ts'

/** Starts a broker, connects one idempotent producer, and returns the end of its block of IDs. */
async function firstBlockEnd(port: number, set: string[] = []): Promise<number> {
  const options = { config: loadConfig({ set, port }), log: silentLogger, memory: true }
  let internals: BrokerInternals | undefined
  const broker = await startBroker(options, undefined, (parts) => (internals = parts))
  try {
    const brokers = [`127.0.0.1:${broker.listeners[0]!.port}`]
    const producer = new Kafka({ brokers, logLevel: logLevel.NOTHING }).producer({
      idempotent: true,
    })
    await producer.connect()
    await producer.disconnect()
    return internals!.metadata.image().producerIds!.nextProducerId
  } finally {
    await broker.stop()
  }
}

test('brokers in memory on the same port start with different producer IDs', async () => {
  const port = await stablePort()
  const ends = [await firstBlockEnd(port), await firstBlockEnd(port), await firstBlockEnd(port)]
  expect(new Set(ends).size).toBeGreaterThan(1)
})

test('a broker on port 0 starts its producer IDs at 0', async () => {
  expect(await firstBlockEnd(0)).toBe(1000)
})

test('a broker on port 0 has other IDs if it also has a fixed port, or advertises one', async () => {
  const port = await stablePort()
  const listeners = [
    `listeners=A://127.0.0.1:0,B://127.0.0.1:${port}`,
    'listener.security.protocol.map=A:PLAINTEXT,B:PLAINTEXT',
    'inter.broker.listener.name=A',
  ]
  expect(await firstBlockEnd(0, listeners)).toBeGreaterThan(1000)
  listeners[0] = 'listeners=A://127.0.0.1:0,B://127.0.0.1:0'
  listeners.push(`advertised.listeners=A://127.0.0.1:0,B://127.0.0.1:${port}`)
  expect(await firstBlockEnd(0, listeners)).toBeGreaterThan(1000)
})

test('samsa.profile=kafka keeps the producer IDs of Apache Kafka', async () => {
  expect(await firstBlockEnd(await stablePort(), ['samsa.profile=kafka'])).toBe(1000)
})
