// Tests what keeps a process alive: a pending fixture call does, but an idle test broker does not.
import { expect, test } from 'vitest'
import { ended, startSource } from '../support/source-process.ts'
import { IS_FULL } from '../support/sample.ts'

test('a pending call keeps a process alive, and an idle broker does not', async () => {
  const [brokers, stopped] = IS_FULL ? [3, 2] : [1, 1]
  // Importing node:test marks the process as a test runner, so its brokers do not keep it alive.
  const child = await startSource(
    `import 'node:test'
    import { startKafka } from './src/testing/index.ts'
    void (async () => {
      const kafka = await startKafka({ brokers: ${brokers}, topics: { orders: 1 } })
      await kafka.stopBroker(${stopped})
      await kafka.restartBroker(${stopped})
      await kafka.clock.advance('1h')
      await kafka.reset()
      process.stdout.write('all calls ended')
    })()`,
    ['ignore', 'pipe', 'inherit'],
  )
  const output = child.stdout!.toArray()
  expect(await ended(child)).toBe(0)
  expect((await output).join('')).toBe('all calls ended')
})
