// Follows the advice for in-memory storage that has reached samsa.memory.max.bytes.
import { expect, onTestFinished, test } from 'vitest'
import { Produce } from '../../protocol/api/00-produce.ts'
import { memoryLimit, memoryStorage } from '../../src/broker/memory-storage.ts'
import { loadConfig } from '../../src/config/load.ts'
import { allAdvice } from '../../src/telemetry/advice.ts'
import { batchOf } from '../support/batches.ts'
import { changeConfig, valueOf } from '../support/configs.ts'
import { createTopic, deleteTopic, produced, produceDraft } from '../support/requests.ts'
import { Machine } from './machine.ts'

const BATCH = batchOf(['x'.repeat(1_000_000)])

/** Starts a broker with its own count of bytes, and sends it 6 MB. */
async function startAndFill(maxBytes: number) {
  const forgetUsage = () =>
    void Reflect.deleteProperty(globalThis, Symbol.for('samsa.memoryStorage'))
  forgetUsage()
  onTestFinished(forgetUsage)
  const machine = new Machine()
  const set = [`samsa.memory.max.bytes=${maxBytes}`]
  const lines: string[] = []
  const log = (line: string) => void lines.push(line)
  const storageLimit = memoryLimit(loadConfig({ set }), log, log)
  await machine.start({ set }, { fs: memoryStorage(machine.clock), storageLimit })
  const link = machine.link()
  for (const topic of ['large', 'other']) createTopic(link, topic)
  const write = (topic = 'other') =>
    produced(link.sendRequest(Produce, 9, produceDraft(topic, BATCH))).errorCode === 0
  for (let i = 0; i < 6; i++) write('large')
  return { machine, link, lines, write }
}

test('accepts records after "Delete topics", and logs that', async () => {
  const { machine, link, lines, write } = await startAndFill(5e6)
  expect(write()).toBe(false)
  for (const text of [lines.at(-1), allAdvice()['memory-limit']])
    expect(text).toContain('Delete topics, or restart with a higher limit')
  deleteTopic(link, 'large')
  await machine.pass(1000)
  expect([write(), lines.at(-1)]).toEqual([true, expect.stringContaining('accepted again')])
})

test('accepts the same records after a restart with a higher limit', async () => {
  expect((await startAndFill(2e7)).write()).toBe(true)
})

test('accepts records within the printed time after retention.ms was lowered', async () => {
  const { machine, link, lines, write } = await startAndFill(5e6)
  // This is the worst time, just after the first retention check.
  await machine.pass(31_000)
  changeConfig(link, 'large', 'retention.ms', { text: '1' })
  expect(write()).toBe(false)
  const [, seconds, key] = /retention\.ms .* up to (\d+) seconds plus (\S+)\./.exec(lines.at(-1))
  await machine.pass(1000 * Number(seconds) + Number(valueOf(link, 'large', key).value))
  expect([write(), lines.at(-1)]).toEqual([true, expect.stringContaining('accepted again')])
})
