// The length, packet identifier and text rules of every packet type, in MQTT 3.1.1 and 5.
import { expect, test } from 'vitest'
import { loadPacketFormat } from '../../../src/addons/mqtt/protocol/packets.ts'
import { until } from '../../support/broker-client.ts'
import { start } from './own-port.ts'
import { packet, text } from './statements.ts'

const MALFORMED = 0x81
const PROTOCOL_ERROR = 0x82
const ACKS = Object.entries({ PUBACK: 0x40, PUBREC: 0x50, PUBREL: 0x62, PUBCOMP: 0x70 })
/** Ill-formed UTF-8, followed by a filter with the replacement character that it decodes to. */
const MASKED = [text(Buffer.of(0xff)), text('\uFFFD')]

type Case = [name: string, version: 4 | 5, bytes: Buffer, reasonCode: number]

const FROM_CLIENT: Case[] = [
  ...ACKS.flatMap(([name, head]): Case[] => [
    [`${name} without a body`, 4, packet(head), MALFORMED],
    [`${name} of one byte`, 4, packet(head, 1), MALFORMED],
    [`${name} of three bytes`, 4, packet(head, 0, 1, 0), MALFORMED],
    [`${name} with identifier 0`, 4, packet(head, 0, 0), PROTOCOL_ERROR],
    [`${name} with wrong flags`, 4, packet(head ^ 2, 0, 1), MALFORMED],
    [`${name} without a body`, 5, packet(head), MALFORMED],
    [`${name} of one byte`, 5, packet(head, 1), MALFORMED],
    [`${name} with identifier 0`, 5, packet(head, 0, 0), PROTOCOL_ERROR],
    [`${name} with an unknown reason code`, 5, packet(head, 0, 1, 3), MALFORMED],
    [`${name} with truncated properties`, 5, packet(head, 0, 1, 0, 5), MALFORMED],
    [`${name} with bytes after the properties`, 5, packet(head, 0, 1, 0, 0, 9), MALFORMED],
  ]),
  ['PINGREQ with a body', 4, packet(0xc0, 0), MALFORMED],
  ['PINGREQ with a body', 5, packet(0xc0, 0), MALFORMED],
  ['DISCONNECT with a body', 4, packet(0xe0, 0), MALFORMED],
  ['DISCONNECT with bytes after the properties', 5, packet(0xe0, 0, 0, 9), MALFORMED],
  ['AUTH', 4, packet(0xf0), MALFORMED],
  ['AUTH with bytes after the properties', 5, packet(0xf0, 0x19, 0, 9), MALFORMED],
  ['PUBLISH with identifier 0', 4, packet(0x34, ...text('a'), 0, 0), PROTOCOL_ERROR],
  ['PUBLISH without an identifier', 4, packet(0x32, ...text('a'), 1), MALFORMED],
  ['an overlong remaining length', 5, Buffer.of(0xc0, 0x80, 0), MALFORMED],
  ['an overlong remaining length of PUBLISH', 5, Buffer.of(0x30, 0x84, 0, 0, 1, 97, 0), MALFORMED],
  ['an overlong property length', 5, packet(0x30, ...text('a'), 0x80, 0), MALFORMED],
  ['SUBSCRIBE without options', 4, packet(0x82, 0, 1, ...text('a')), MALFORMED],
  ['SUBSCRIBE without properties', 5, packet(0x82, 0, 1), MALFORMED],
  [
    'SUBSCRIBE with bad UTF-8',
    4,
    packet(0x82, 0, 1, ...MASKED[0]!, 0, ...MASKED[1]!, 0),
    MALFORMED,
  ],
  ['UNSUBSCRIBE with bad UTF-8', 4, packet(0xa2, 0, 1, ...MASKED.flat()), MALFORMED],
  ['UNSUBSCRIBE with half a filter', 4, packet(0xa2, 0, 1, ...text('a'), 0), MALFORMED],
]

const FROM_SERVER: Case[] = [
  ['CONNACK of one byte', 4, packet(0x20, 0), MALFORMED],
  ['CONNACK of one byte', 5, packet(0x20, 0), MALFORMED],
  ['CONNACK with bytes after the properties', 5, packet(0x20, 0, 0, 0, 9), MALFORMED],
  ['an accepting CONNACK of three bytes', 4, packet(0x20, 0, 0, 0), MALFORMED],
  ['SUBACK with identifier 0', 4, packet(0x90, 0, 0, 1), PROTOCOL_ERROR],
  ['SUBACK without a return code', 4, packet(0x90, 0, 1), MALFORMED],
  ['SUBACK without a reason code', 5, packet(0x90, 0, 1, 0), MALFORMED],
  ['UNSUBACK with identifier 0', 4, packet(0xb0, 0, 0), PROTOCOL_ERROR],
  ['UNSUBACK of three bytes', 4, packet(0xb0, 0, 1, 0), MALFORMED],
  ['PINGRESP with a body', 4, packet(0xd0, 0), MALFORMED],
]

const format = loadPacketFormat()

test.each([...FROM_CLIENT, ...FROM_SERVER])(
  'rejects %s at protocol level %i',
  (_name, version, bytes, reasonCode) => {
    expect(() => format.parse(bytes, version)).toThrow(expect.objectContaining({ reasonCode }))
  },
)

test.each([
  ...ACKS.flatMap(([name, head]) => [
    [name, 4, packet(head, 0, 1)],
    [name, 5, packet(head, 0, 1)],
    [name, 5, packet(head, 0, 1, 0)],
    [name, 5, packet(head, 0, 1, 0, 0)],
    [name, 5, packet(head, 0, 1, 0, 4, 0x1f, ...text('x'))],
  ]),
  ['DISCONNECT', 5, packet(0xe0)],
  ['DISCONNECT', 5, packet(0xe0, 4)],
  ['DISCONNECT', 5, packet(0xe0, 4, 0)],
  // MQTT 3.1.1 does not require the shortest encoding.
  ['PINGREQ', 4, Buffer.of(0xc0, 0x80, 0)],
  // A server without MQTT 5 rejects its CONNECT like this.
  ['CONNACK', 5, packet(0x20, 0, 1)],
  ['SUBSCRIBE', 4, packet(0x82, 0, 1, ...MASKED[1]!, 0)],
] as [string, 4 | 5, Buffer][])(
  'accepts a legal %s at protocol level %i',
  (name, version, bytes) => {
    expect(format.parse(bytes, version).cmd).toBe(name.toLowerCase())
  },
)

test('the port closes the connection for each malformed packet, with a reason in MQTT 5', async () => {
  const { bench, device } = await start(['# => all'])
  for (const [name, protocolVersion, bytes, reasonCode] of FROM_CLIENT) {
    const one = await device().connect('one', { protocolVersion })
    one.link.sendBytes(bytes)
    one.link.send({ cmd: 'pingreq' })
    await until(bench, () => one.isClosed || one.received.at(-1)!.cmd === 'pingresp')
    const expected = protocolVersion === 5 ? [{ cmd: 'disconnect', reasonCode }] : []
    expect(one.received.slice(1), name).toMatchObject(expected)
  }
})

test('a malformed DISCONNECT does not cancel the will', async () => {
  const { bench, device, pass, values } = await start(['# => all'])
  const one = await device().connect('one', { will: { topic: 'will', payload: 'gone' } })
  one.link.sendBytes(packet(0xe0, 0))
  await until(bench, () => one.isClosed)
  await pass(1000)
  expect(await values('all')).toEqual(['gone'])
})

test.each([0, 2, 6, 0x86])('responds to protocol level %i with return code 1', async (level) => {
  const one = (await start()).device()
  one.link.sendBytes(packet(0x10, ...text('MQTT'), level, 2, 0, 0, ...text('c')))
  expect(await one.packet('connack')).toMatchObject({ returnCode: 1 })
})
