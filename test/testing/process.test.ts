// Tests what keeps a process alive: a pending fixture call does, but an idle test broker does not.
import { spawn } from 'node:child_process'
import { expect, test } from 'vitest'
import { packageEntry } from '../support/samsa-process.ts'
import { ended } from '../support/source-process.ts'

test('a pending call keeps a process alive, and an idle broker does not', async () => {
  const { entry, options } = packageEntry('samsa/testing', './src/testing/index.ts')
  // Importing node:test marks the process as a test runner, so its brokers do not keep it alive.
  const program = `import 'node:test'
    import { startKafka } from '${entry}'
    void (async () => {
      const kafka = await startKafka({ brokers: 3, topics: { orders: 1 } })
      await kafka.stopBroker(2)
      await kafka.restartBroker(2)
      await kafka.clock.advance('1h')
      await kafka.reset()
      process.stdout.write('all calls ended')
    })()`
  const words = [...options, '--input-type=module', '-e', program]
  const child = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'] })
  const output = child.stdout.toArray()
  expect(await ended(child)).toBe(0)
  expect((await output).join('')).toBe('all calls ended')
})
