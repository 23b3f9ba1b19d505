import { expect, test } from 'vitest'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { loadPacketFormat, PacketSplitter } from '../../../src/addons/mqtt/protocol/packets.ts'

const format = loadPacketFormat()

function publish(topic: string, size: number): Buffer {
  const payload = Buffer.alloc(size, topic)
  return format.generate({ cmd: 'publish', topic, payload, qos: 0, dup: false, retain: false })
}

test('reassembles packets from arbitrary chunks', () => {
  const random = seededRandom(5)
  const sizes = Array.from({ length: 200 }, () =>
    randomBelow(random, randomBelow(random, 10) === 0 ? 40_000 : 300),
  )
  const stream = Buffer.concat(sizes.map((size, index) => publish(`t${index}`, size)))
  const cutter = new PacketSplitter(50_000)
  const found: [string, number][] = []
  for (let at = 0; at < stream.length;) {
    const end = at + 1 + randomBelow(random, randomBelow(random, 5) === 0 ? 20_000 : 30)
    const chunk = Buffer.from(stream.subarray(at, end))
    cutter.offer(chunk, (bytes) => {
      const packet = format.parse(bytes)
      if (packet.cmd === 'publish') found.push([packet.topic, packet.payload.length])
      return true
    })
    chunk.fill(0xdd)
    at = end
  }
  expect(found).toEqual(sizes.map((size, index) => [`t${index}`, size]))
})

test('rejects an oversized packet from its length, before the body arrives', () => {
  const head = publish('t', 5000).subarray(0, 5)
  expect(() => new PacketSplitter(1000).offer(head, () => true)).toThrow(
    'the packet size of 5006 bytes exceeds the limit of 1000',
  )
})

test.each([
  ['a length of five bytes', [0x30, 0xff, 0xff, 0xff, 0xff, 0x01]],
  ['a publish of QoS 3', [0x36, 0x03, 0x00, 0x01, 0x61]],
  ['a topic that is longer than its packet', [0x30, 0x03, 0x00, 0x09, 0x61]],
  ['packet type 0', [0x00, 0x00]],
])('%s is malformed', (_what, bytes) => {
  const offer = (): void =>
    new PacketSplitter(1000).offer(Buffer.from(bytes), (packet) => format.parse(packet) !== null)
  expect(offer).toThrow(expect.objectContaining({ name: 'MalformedPacket' }))
})

test('a malformed packet or an MQTT 5 CONNECT does not affect later parsing', () => {
  expect(() => format.parse(Buffer.from([0x36, 0x03, 0x00, 0x01, 0x61]))).toThrow()
  format.parse(
    format.generate({ cmd: 'connect', clientId: 'five', protocolVersion: 5, clean: true }),
  )
  expect(format.parse(publish('t', 3))).toMatchObject({ topic: 't', payload: Buffer.from('ttt') })
})

test("a packet that is truncated inside a field does not corrupt the next client's packet", () => {
  const subscriptions = [{ topic: 'a/b', qos: 1 as const }]
  const whole = format.generate({ cmd: 'subscribe', messageId: 7, subscriptions })
  expect(() => format.parse(Buffer.of(0x82, 5, 0, 7, 0, 9, 0x61))).toThrow('too short')
  // This one has a valid layout, so it fails inside the library's parser.
  expect(() => format.parse(Buffer.of(0x82, 6, 0, 7, 0, 1, 0x61, 3))).toThrow(/QoS/)
  expect(format.parse(whole)).toMatchObject({ messageId: 7, subscriptions })
})

test('corrupt MQTT 5 packets either parse or are reported as malformed', () => {
  const random = seededRandom(9)
  const properties = { userProperties: { a: 'b' }, contentType: 't', messageExpiryInterval: 5 }
  const will = { topic: 'w', payload: 'x', properties }
  const subscriptions = [{ topic: 'a', qos: 1 }]
  const packets = [
    { cmd: 'connect', clientId: 'c', protocolVersion: 5, will, properties: { receiveMaximum: 3 } },
    { cmd: 'publish', topic: 't', payload: 'x', qos: 1, messageId: 1, properties },
    { cmd: 'subscribe', messageId: 1, subscriptions, properties: { subscriptionIdentifier: 300 } },
    { cmd: 'disconnect', reasonCode: 4, properties: { userProperties: { a: 'b' } } },
  ].map((packet) => format.generate(packet as never, 5))
  const outcomes = new Set<string>()
  for (let round = 0; round < 2000; round++) {
    const bytes = Buffer.from(packets[round % packets.length]!)
    bytes[2 + randomBelow(random, bytes.length - 2)] = randomBelow(
      random,
      randomBelow(random, 2) === 0 ? 256 : 43,
    )
    try {
      outcomes.add(format.parse(bytes, 5).cmd)
    } catch (error) {
      outcomes.add((error as Error).name)
    }
  }
  expect([...outcomes].toSorted().join()).toBe(
    'MalformedPacket,connect,disconnect,publish,subscribe',
  )
})
