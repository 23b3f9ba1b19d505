// The port keeps retained, queued and unwritten messages, wills and destinations for a long time.
// A view of a larger buffer, such as a block of Node's pool, would keep all of that in memory.
import { expect, onTestFinished, test, vi } from 'vitest'
import { PacketLink } from '../../../src/addons/mqtt/protocol/packet-link.ts'
import { RetainedMessages } from '../../../src/addons/mqtt/port/retained.ts'
import { Producer, produce } from '../../../src/client/index.ts'
import { passing } from '../../support/broker-client.ts'
import { start } from './own-port.ts'

const ROUTES = ['json/+ => t key=$.k value=$.v', 'in/+ => t key={1}', 'out/{key} <= out retain']

/** Returns the text of each buffer in a value that is part of a larger one. */
function viewsIn(value): string[] {
  if (Buffer.isBuffer(value)) return value.buffer.byteLength > value.length ? [String(value)] : []
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(viewsIn) : []
}

test('every buffer of a kept message has its own memory', async () => {
  const written = vi.spyOn(Producer.prototype, 'send')
  const retained = vi.spyOn(RetainedMessages.prototype, 'keep')
  const delivered = vi.spyOn(PacketLink.prototype, 'publish')
  onTestFinished(() => void vi.restoreAllMocks())
  const on = await start(ROUTES)
  const properties = { correlationData: Buffer.from('id'), userProperties: { unit: 'C' } }
  const will = {
    topic: 'in/will',
    payload: Buffer.from('gone'),
    qos: 1 as const,
    retain: true,
    properties,
  }
  const device = await on.device().connect('device', { protocolVersion: 5, will })
  await device.subscribe('#')
  const message = { cmd: 'publish', qos: 1, retain: true, dup: false, properties } as const
  device.link.send({ ...message, messageId: 101, topic: 'in/a', payload: 'on' })
  device.link.send({ ...message, messageId: 102, topic: 'json/a', payload: '{"k":1,"v":2}' })
  const record = { key: Buffer.from('a'), value: Buffer.from('shut') }
  await passing(on.bench, produce(on.client, 'out', [record]))
  await on.pass(3000)
  device.link.destroy(null)
  await on.pass(3000)
  await on.restart(on.port)
  const later = await on.device().connect('later', { protocolVersion: 5 })
  await later.subscribe('#')
  await on.pass(1500)

  expect(later.messages).toHaveLength(4)
  const records = written.mock.calls.filter(([topic]) => topic === 't').map(([, one]) => one)
  expect(records).toHaveLength(3)
  const kept = retained.mock.calls.map(([{ payload, headers }]) => [payload, headers])
  expect(viewsIn([records, kept, delivered.mock.calls])).toEqual([])
})
