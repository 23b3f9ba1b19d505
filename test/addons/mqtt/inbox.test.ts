// Tests the memory limit that the inboxes of all subscribers share.
import { expect, test } from 'vitest'
import { Channel } from '../../../src/addons/mqtt/port/channel.ts'
import { Inbox } from '../../../src/addons/mqtt/port/inbox.ts'
import { until } from '../../support/broker-client.ts'
import { start } from './own-port.ts'
import { fullTest } from '../../support/full-test.ts'

const MIB = 1024 * 1024
const options = { topic: 't', route: null, isWritten: () => true, map: () => undefined }
const source = new Channel({ ...options, isRestored: false }).source(0)
const payload = Buffer.alloc(MIB)

/** Creates `count` inboxes and offers each of them eight messages of 1 MiB. */
function filled(count: number, memory, isConnected: () => boolean): Inbox[] {
  return Array.from({ length: count }, () => {
    const inbox = new Inbox(memory, isConnected)
    for (let offset = 0; offset < 8; offset++) {
      const message = { topic: 'a', payload, properties: {}, source, offset }
      inbox.add({ message, qos: 1, retain: false } as never)
    }
    return inbox
  })
}

const held = (inboxes: Inbox[]) => inboxes.reduce((sum, { waiting }) => sum + waiting.length, 0)

test('offline inboxes hold 64 MiB in total, and leave the rest in Kafka', () => {
  const memory = { bytes: 0 }
  const asleep = filled(100, memory, () => false)
  expect(held(asleep)).toBe(64)
  expect(asleep.at(-1)!.unacknowledgedOffsets([]).get(source)).toBe(0)
  expect(asleep.at(-1)!.needsCatchUp()).toBe(false)
  expect(held(filled(1, memory, () => true))).toBe(8)
})

test('above 128 MiB a connected inbox holds one message, and frees memory on disconnect', () => {
  const memory = { bytes: 0 }
  let isConnected = true
  const inboxes = filled(17, memory, () => isConnected)
  const [first, last] = [inboxes[0]!, inboxes[16]!]
  expect([held(inboxes), held([last]), last.needsCatchUp()]).toEqual([129, 1, false])
  last.removeFirst(1)
  expect(last.needsCatchUp()).toBe(true)
  isConnected = false
  first.spill()
  expect([held([first]), first.unread.get(source)]).toEqual([0, 0])
  for (const inbox of inboxes) inbox.clear()
  expect(memory.bytes).toBe(0)
})

fullTest('sessions that hit the memory limit get every message once, in order', async () => {
  const { bench, device, write, pass } = await start(['out <= commands'])
  const connect = (id) => device().connect(`${id}`, { clean: false })
  const sleepers = 100
  for (let id = 0; id < sleepers; id++) {
    const one = await connect(id)
    await one.subscribe('out')
    one.link.end()
  }
  // This client disconnects with messages in flight and in its inbox.
  const leaving = await device().connectFive(
    'leaving',
    { receiveMaximum: 1, sessionExpiryInterval: 600 },
    { clean: false },
  )
  leaving.acknowledges = false
  await leaving.subscribe('out')
  const numbers = ['0', '1', '2', '3']
  for (const number of numbers) await write('commands', [`k ${number.padEnd(300_000, '.')}`])
  await pass(1500)
  leaving.link.end()
  await pass(100)
  for (const id of [0, sleepers - 1, 'leaving']) {
    const one = await connect(id)
    await until(bench, () => one.messages.length >= numbers.length)
    await pass(200)
    expect(one.messages.map((message) => message[4])).toEqual(numbers)
  }
})
