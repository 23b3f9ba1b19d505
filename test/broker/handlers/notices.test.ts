import { expect, test } from 'vitest'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import { Notices } from '../../../src/broker/handlers/dispatch/notices.ts'

function bench() {
  const clock = new VirtualClock()
  const lines: string[] = []
  return { clock, lines, notices: new Notices(clock, (line) => lines.push(line)) }
}

test('logs each notice once, and at most 1000 distinct notices', () => {
  const { lines, notices } = bench()
  for (let i = 0; i < 3; i++) notices.logOnce('again')
  for (let i = 0; i < 2000; i++) notices.logOnce(`line ${i}`)
  expect(lines.filter((line) => line === 'again')).toHaveLength(1)
  expect(lines).toHaveLength(1000)
})

test('warns and names the client if a deleted topic is recreated within five seconds', () => {
  const { clock, lines, notices } = bench()
  notices.topicDeleted('orders')
  clock.advance(4000)
  notices.warnIfRecreated('orders', 'stale-consumer')
  notices.warnIfRecreated('orders', 'stale-consumer')
  expect(lines).toHaveLength(1)
  expect(lines[0]).toMatch(/^recreating topic orders, .* 4000 ms ago.* client stale-consumer req/)
})

test('does not warn about a topic that is recreated later or was never deleted', () => {
  const { clock, lines, notices } = bench()
  notices.topicDeleted('orders')
  clock.advance(6000)
  notices.warnIfRecreated('orders', null)
  notices.warnIfRecreated('payments', null)
  expect(lines).toEqual([])
})
