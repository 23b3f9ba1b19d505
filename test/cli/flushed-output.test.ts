// `consume --group` commits records as soon as `waitForFlush` resolves, so it must not resolve early.
import { Writable } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { waitForFlush } from '../../src/cli/process/process-life.ts'

test('waits for a short write that a full pipe has not accepted yet', async () => {
  const pending: (() => void)[] = []
  const output = new Writable({ write: (_chunk, _encoding, done) => void pending.push(done) })
  output.write('record\n')
  let isFlushed = false
  const flushing = waitForFlush(output).then(() => (isFlushed = true))
  await setImmediate()
  expect(isFlushed).toBe(false)
  while (pending.length > 0) pending.shift()!()
  await flushing
})

test('does not resolve before the error of a failed write is reported', async () => {
  const events: string[] = []
  const output = new Writable({ write: (_chunk, _encoding, done) => done(new Error('EPIPE')) })
  output.on('error', () => events.push('error'))
  await Promise.resolve()
  output.write('record\n')
  await waitForFlush(output)
  events.push('flushed')
  expect(events).toEqual(['error', 'flushed'])
})
