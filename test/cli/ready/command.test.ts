import { expect, test } from 'vitest'
import { ready } from '../../../src/cli/ready/command.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { fakeContext } from '../fake-context.ts'

test('ready finds the broker that the environment variables configure', async () => {
  const bench = await BrokerHarness.start()
  const context = fakeContext({
    network: async () => bench.network,
    clock: bench.clock,
    environment: { KAFKA_LISTENERS: 'PLAINTEXT://127.0.0.1:9092' },
  })
  expect(await bench.settled(ready(context, []))).toBe(0)
  expect(context.printed.out).toBe('ready at localhost:9092\n')
  await bench.stop()
})

test('ready rejects a --wait value that is not an integer', async () => {
  const context = fakeContext({ network: () => Promise.reject(new Error('not asked')) })
  await expect(ready(context, ['--wait', 'long'])).rejects.toThrow('an integer number of seconds')
})

test('ready does not authenticate on a SASL listener', async () => {
  const module = 'org.apache.kafka.common.security.plain.PlainLoginModule'
  const listeners = 'CLIENTS://localhost:9094'
  const protocols = 'CLIENTS:SASL_PLAINTEXT'
  const bench = await BrokerHarness.start({
    set: [
      `listeners=PLAINTEXT://localhost:9092,${listeners}`,
      `listener.security.protocol.map=PLAINTEXT:PLAINTEXT,${protocols}`,
      'sasl.enabled.mechanisms=PLAIN',
      `listener.name.clients.plain.sasl.jaas.config=${module} required user_alice="secret";`,
    ],
  })
  const context = fakeContext({
    network: async () => bench.network,
    clock: bench.clock,
    environment: { KAFKA_LISTENERS: listeners, KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: protocols },
  })
  expect(await bench.settled(ready(context, []))).toBe(0)
  expect(context.printed.out).toBe('ready at localhost:9094\n')
  await bench.stop()
})

test('ready uses the controller listener of a controller-only node', async () => {
  const listeners = 'PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093'
  const bench = await BrokerHarness.start({
    set: [`listeners=${listeners}`, 'controller.listener.names=CONTROLLER'],
  })
  const context = fakeContext({
    network: async () => bench.network,
    clock: bench.clock,
    environment: {
      KAFKA_PROCESS_ROLES: 'controller',
      KAFKA_LISTENERS: 'CONTROLLER://:9093',
      KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
    },
  })
  expect(await bench.settled(ready(context, []))).toBe(0)
  expect(await bench.settled(ready(context, ['-b', 'localhost:9093']))).toBe(0)
  expect(context.printed.out).toBe('ready at localhost:9093\n'.repeat(2))
  await bench.stop()
})

test('ready takes --port as start does, and --brokers as the minimum cluster size', async () => {
  const bench = await BrokerHarness.start()
  const context = fakeContext({
    network: async () => bench.network,
    clock: bench.clock,
    environment: { KAFKA_LISTENERS: 'PLAINTEXT://127.0.0.1:1' },
  })
  expect(await bench.settled(ready(context, ['--port', '9092', '--brokers', '1']))).toBe(0)
  await expect(bench.settled(ready(context, ['--port', '9092', '--brokers', '3']))).rejects.toThrow(
    'Only 1 of 3 brokers are ready at localhost:9092.',
  )
  await bench.stop()
})
