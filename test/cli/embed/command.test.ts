// Tests `samsa embed` as a real child process of the staged runtime, which the Python and Java
// packages carry.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { remoteKafka } from '../../../src/testing/remote.ts'
import { fullTest } from '../../support/full-test.ts'

const folder = mkdtempSync(path.join(tmpdir(), 'samsa-embed-'))
const runtime = path.join(folder, 'runtime')
beforeAll(() => void execFileSync(process.execPath, ['scripts/stage-runtime.mjs', runtime]))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

function embed(...words) {
  const child = spawn(process.execPath, [path.join(runtime, 'bin', 'samsa'), 'embed', ...words], {
    env: { ...process.env, KAFKA_LISTENERS: 'PLAINTEXT://nowhere:1' },
  })
  onTestFinished(() => void child.kill('SIGKILL'))
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  const errors = child.stderr.toArray().then((chunks) => chunks.join(''))
  return { child, lines, errors, exit: once(child, 'exit') }
}

test('prints one line when ready, and exits when its standard input closes', async () => {
  const { child, lines, errors, exit } = embed('--topic', 'orders:2', '--schema-registry')
  const ready = JSON.parse((await lines.next()).value)
  expect(ready).toEqual({
    bootstrapServers: expect.stringMatching(/^127\.0\.0\.1:\d+$/),
    controlUrl: expect.stringMatching(/^http:\/\/127\.0\.0\.1:\d+$/),
    schemaRegistryUrl: expect.stringMatching(/^http:/),
    version: expect.stringMatching(/^\d+\.\d+\.\d+/),
    pid: child.pid,
  })
  if (process.platform !== 'win32') child.kill('SIGINT')
  const kafka = remoteKafka(ready)
  const binary = Buffer.from([0xff, 0])
  await kafka.produce('orders', { value: 'a', partition: 1, headers: { text: 'b', binary } })
  const [record] = await kafka.records('orders')
  expect([record.headers['text'], record.headerBytes('binary')]).toEqual(['b', binary])
  await kafka.declareTopics({ invoices: 1 })
  await kafka.createTopic('refunds')
  await kafka.declareCurrentTopics()
  await kafka.reset()
  expect(await kafka.diagnostics('refunds')).toMatch('The topic has no committed records.')
  child.stdin.end()
  expect(await exit).toEqual([0, null])
  expect([(await lines.next()).done, await errors]).toEqual([true, ''])
})

fullTest('starts additional clusters with a seed, TLS and users', async () => {
  const { lines } = embed()
  const { controlUrl } = JSON.parse((await lines.next()).value)
  writeFileSync(path.join(folder, 'seed.yaml'), 'topics:\n  prices:\n    partitions: 2\n')
  const response = await fetch(`${controlUrl}/clusters`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ name: 'b', seed: folder, tls: true, users: { alice: 'secret' } }),
  })
  expect(await remoteKafka(await response.json()).records('prices')).toEqual([])
})

fullTest("reports a failed start with the broker's own error", async () => {
  const { lines, errors, exit } = embed('--set', 'num.partitions=x')
  expect(await exit).toEqual([2, null])
  expect((await lines.next()).done).toBe(true)
  expect(await errors).toMatch("Invalid value 'x' for num.partitions")
})
