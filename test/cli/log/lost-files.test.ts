// Tests `samsa log verify` on a stopped single broker that has lost files.
import { expect, test } from 'vitest'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { buildBatch } from '../../../protocol/records/builder.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import { BrokerHarness, DATA } from '../../support/broker-harness.ts'
import { createTopic, produceDraft } from '../../support/requests.ts'
import { fakeContext } from '../fake-context.ts'

/** Each record has its own segment. In `table`, only the offsets below 2 were compacted. */
async function stoppedBroker(): Promise<BrokerHarness> {
  const harness = await BrokerHarness.start({ set: ['log.roll.ms=1'] })
  const link = harness.link()
  createTopic(link, 'table', {
    configs: { 'cleanup.policy': 'compact', 'segment.bytes': '1048576' },
  })
  createTopic(link, 'events')
  const write = (...keys: string[]): void => {
    for (const key of keys) {
      harness.advance(10)
      const record = {
        key: Buffer.from(key),
        value: Buffer.from('v'),
        timestamp: harness.clock.now(),
      }
      for (const topic of ['table', 'events']) {
        link.sendRequest(Produce, 9, produceDraft(topic, buildBatch([record], {})))
      }
    }
  }
  write('a', 'a', 'b')
  harness.advance(60_000)
  write('c', 'd', 'e')
  await harness.stop()
  return harness
}

test.each([
  ['nothing', 'events-0', 'none', 0, 'no problems found'],
  ['a segment that was never compacted', 'table-0', '04.', 1, 'offsets 4 to 4 are missing'],
  ['the oldest segment', 'events-0', '00.', 1, 'offsets 0 to 0 are missing'],
])('after the loss of %s', async (_, partition, base, code, text) => {
  const { memory } = await stoppedBroker()
  for (const name of memory.readdir(`${DATA}/${partition}`)) {
    if (name.includes(base)) memory.unlink(`${DATA}/${partition}/${name}`)
  }
  const context = fakeContext({ fs: memory })
  expect(await runCommand(context, ['log', 'verify', DATA])).toBe(code)
  expect(context.printed.out).toContain(text)
})

test('accepts the gap of a compaction that ended just before a crash', async () => {
  const harness = await stoppedBroker()
  await harness.start(['log.cleaner.backoff.ms=3600000'])
  const { logs } = harness.broker()
  for (const segment of ['mnopqr', 'rxy']) {
    await harness.settled(logs.roll('table'))
    for (const key of segment) {
      const record = { key: Buffer.from(key), value: Buffer.alloc(150_000), timestamp: 1 }
      harness.link().sendRequest(Produce, 9, produceDraft('table', buildBatch([record], {})))
    }
  }
  await harness.settled(logs.roll('table'))
  await harness.settled(logs.compact('table'))
  harness.advance(10)
  harness.crash()
  await harness.start()
  await harness.stop()
  const context = fakeContext({ fs: harness.memory })
  const code = await runCommand(context, ['log', 'verify', DATA])
  expect(code, context.printed.out).toBe(0)
})
