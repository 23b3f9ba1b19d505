// Checks that failed tests get a trace: through `useKafka` in each runner, and through `samsa run`.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readdirSync, realpathSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { localEnvironment } from '../../support/subprocess.ts'
import { documentOf, linesOf } from '../../testing/trace/saved.ts'

const SAMSA = 'node_modules/samsa/bin/samsa'
export const RUNNERS = {
  vitest: {
    head: `import { describe, test } from 'vitest'\nimport { useKafka } from 'samsa/testing/vitest'`,
    file: 'vitest.test.mjs',
    words: ['node_modules/vitest/vitest.mjs', 'run', '--testTimeout=60000', '--hookTimeout=60000'],
  },
  jest: {
    head: `const { useKafka } = require('samsa/testing/jest')`,
    file: 'jest.test.js',
    words: ['node_modules/jest/bin/jest.js', '--testTimeout=60000'],
  },
  node: {
    head: `import { describe, test } from 'node:test'\nimport { useKafka } from 'samsa/testing/node'`,
    file: 'node.test.mjs',
    words: ['--test'],
  },
}

const suite = (options: string) => `
describe('orders', () => {
  const kafka = useKafka(${options})
  test('passes', () => kafka.produce('orders', { key: 'passed', value: 'a' }))
  test('fails', async () => {
    await kafka.produce('orders', { key: 'failed', value: 'b' })
    throw new Error('on purpose')
  })
})`

const REPORT = '\n\nKafka records since the last reset:\n  orders-0@0  written by the test'

const BOOKING = `
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Kafka } from 'kafkajs'
import { remoteKafka } from 'samsa/testing/remote'

test('books once', async (t) => {
  const kafka = remoteKafka()
  const client = new Kafka({ clientId: 'billing', brokers: [kafka.bootstrapServers], logLevel: 0 })
  const [producer, consumer] = [client.producer(), client.consumer({ groupId: 'billing' })]
  t.after(() => Promise.all([consumer.disconnect(), producer.disconnect()]))
  await Promise.all([producer.connect(), consumer.connect()])
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  const book = ({ key, value }) => producer.send({ topic: 'bookings', messages: [{ key, value }] })
  await consumer.run({ eachMessage: ({ message }) => book(message) })
  await kafka.waitForGroup('billing', { timeoutMs: 60_000 })
  await kafka.produce('orders', { key: 'order-1', value: 'a' })
  await kafka.waitForNoLag('billing', { timeoutMs: 60_000 })
  assert.equal((await kafka.records('bookings')).length, 1)
})`

/** `home` is a project in which Samsa, Vitest, Jest and kafkajs are installed. */
export function checkTraces(home: string, step: (text: string) => void): void {
  /** Runs a failing command, which must write one file to `folder` and name it. */
  const traceOf = (folder: string, words: readonly string[]) => {
    const options = { cwd: home, env: localEnvironment(), encoding: 'utf8' } as const
    const { status, stdout, stderr } = spawnSync(process.execPath, words, options)
    assert.equal(status, 1, stdout + stderr)
    const names = readdirSync(path.join(home, folder))
    assert.equal(names.length, 1, stdout + stderr)
    const file = realpathSync(path.join(home, folder, names[0]!))
    assert.ok((stdout + stderr).includes(file), stdout + stderr)
    return documentOf(file)
  }
  for (const [name, { head, file, words }] of Object.entries(RUNNERS)) {
    const variants = {
      [name]: [`{ trace: '${name}' }`, []],
      [`run-${name}`]: ['', [SAMSA, 'run', '--trace', `run-${name}`, '--', process.execPath]],
    } as const
    for (const [folder, [options, prefix]] of Object.entries(variants)) {
      writeFileSync(path.join(home, file), head + suite(options))
      const { title, failure, timelines } = traceOf(folder, [...prefix, ...words, file])
      assert.equal(title, `${file} > orders > fails`)
      // samsa run takes the failure from the runner. Vitest and Jest include the fixture's report.
      const report = prefix.length > 0 && name !== 'node' ? REPORT : ''
      assert.equal(failure!.replace(/^Error: /, ''), `on purpose${report}`)
      const writes = linesOf(timelines[0]!).filter((line) => line.includes(' write '))
      assert.deepEqual(writes, ['Test write orders-0@0 failed'], folder)
    }
    step(`a failed test gets its trace with ${name}, from useKafka and from samsa run`)
  }

  writeFileSync(path.join(home, 'booking.test.mjs'), BOOKING)
  const flags = '--trace chaos --chaos-only redeliver --topic orders --topic bookings'.split(' ')
  const command = [process.execPath, '--test', 'booking.test.mjs']
  const { title, diagnosis, timelines } = traceOf('chaos', [
    SAMSA,
    'run',
    ...flags,
    '--',
    ...command,
  ])
  assert.equal(title, 'booking.test.mjs > books once (redeliver)')
  assert.match(diagnosis!.sentence, /received orders-0@0 .* again .* duplicate to bookings/)
  const bookings = timelines.map(({ label, records }) => [
    label,
    records.filter(({ topic }) => topic === 'bookings').length,
  ])
  assert.deepEqual(bookings, [
    ['Calm round', 1],
    ['Hazard round: redeliver', 2],
  ])
  step('a chaos run shows the calm round next to the hazard round')
}
