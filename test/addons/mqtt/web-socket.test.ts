// Tests MQTT over WebSockets on the built-in port. This file builds and parses the frames itself,
// following RFC 6455.
import { expect, test } from 'vitest'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { startBridge } from '../../../src/addons/mqtt/bridge/bridge.ts'
import { PacketSplitter } from '../../../src/addons/mqtt/protocol/packets.ts'
import { parseAnyRoute } from '../../../src/addons/mqtt/routes.ts'
import type { Socket } from '../../../src/net/network.ts'
import { passing, until } from '../../support/broker-client.ts'
import { start } from './own-port.ts'
import { format } from './test-device.ts'

const BROWSER = { 'User-Agent': 'Mozilla/5.0' }
const MASK = [0x37, 0xfa, 0x21, 0x3d]

function request(more = {}): string {
  const headers = {
    Host: 'broker.example:1883',
    Upgrade: 'WebSocket',
    Connection: 'keep-alive, Upgrade',
    'Sec-WebSocket-Key': 'dGhlIHNhbXBsZSBub25jZQ==',
    'Sec-WebSocket-Version': '13',
    'Sec-WebSocket-Protocol': 'chat, mqtt',
    ...more,
  }
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`)
  return `GET /mqtt HTTP/1.1\r\n${lines.join('')}\r\n`
}

function frame(first: number, payload: Uint8Array = Buffer.alloc(0)): Buffer {
  const { length } = payload
  const long = Buffer.alloc(8)
  long.writeUInt32BE(length, 4)
  const size =
    length < 126 ? [0x80 | length] : length < 65_536 ? [0xfe, ...long.subarray(6)] : [0xff, ...long]
  return Buffer.concat([
    Buffer.of(first, ...size, ...MASK),
    payload.map((byte, i) => byte ^ MASK[i % 4]!),
  ])
}

const CONNECT = { cmd: 'connect', clientId: 'page', clean: true }

async function open({ bench }, head = request()) {
  const peer = { bytes: Buffer.alloc(0), isClosed: false }
  const events = {
    bytes: (chunk) => (peer.bytes = Buffer.concat([peer.bytes, chunk])),
    drained: () => undefined,
    closed: () => (peer.isClosed = true),
  }
  let socket: Socket | undefined
  bench.network.connect({ host: 'localhost', port: 1883 }, events, (made) => (socket = made))
  await until(bench, () => socket !== undefined)
  const send = (bytes: string | Buffer) => {
    socket!.send([Buffer.from(bytes)])
    bench.settle()
  }
  send(head)
  const frames = () => {
    const found: [first: number, payload: Buffer][] = []
    for (let at = peer.bytes.indexOf('\r\n\r\n') + 4; at < peer.bytes.length;) {
      const [first, short] = [peer.bytes[at]!, peer.bytes[at + 1]!]
      const from = at + (short === 127 ? 10 : short === 126 ? 4 : 2)
      const length =
        short < 126 ? short : peer.bytes.readUIntBE(from - (short - 125) * 2, (short - 125) * 2)
      found.push([first, peer.bytes.subarray(from, (at = from + length))])
    }
    return found
  }
  const packets = (version = 4) => {
    const found: ReturnType<typeof format.parse>[] = []
    const stream = Buffer.concat(
      frames().flatMap(([first, payload]) => (first === 0x82 ? [payload] : [])),
    )
    new PacketSplitter(1e6).offer(stream, (bytes) => found.push(format.parse(bytes, version)) > 0)
    return found
  }
  return { peer, send, frames, packets, status: () => Number(String(peer.bytes).split(' ')[1]) }
}

test.each([4, 5])(
  'exchanges packets of protocol level %i however frames and bytes are split',
  async (version) => {
    const on = await start(['# => all'])
    const page = await open(on, request().slice(0, 20))
    page.send(request().slice(20))
    expect(String(page.peer.bytes)).toContain(
      'Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n',
    )
    expect(String(page.peer.bytes)).toContain('Sec-WebSocket-Protocol: mqtt\r\n')
    const subscribe = { cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: 'a', qos: 0 }] }
    const first = [{ ...CONNECT, protocolVersion: version }, subscribe]
    page.send(frame(0x82, Buffer.concat(first.map((one) => format.generate(one, version)))))
    await until(on.bench, () => page.packets(version).length === 2)
    const random = seededRandom(version)
    const payloads = [0, 200, 70_000].map((size) => Buffer.from(random.bytes(size)))
    for (const [index, payload] of payloads.entries()) {
      const bytes = format.generate({ cmd: 'publish', topic: 'a', payload, qos: 0 }, version)
      const pieces = [
        frame(0x02, bytes.subarray(0, 3)),
        frame(0x89, Buffer.from('hi')),
        frame(0x00),
      ]
      const stream = Buffer.concat([...pieces, frame(0x80, bytes.subarray(3))])
      for (let at = 0; at < stream.length;) {
        page.send(stream.subarray(at, (at += at < 50 ? 1 + randomBelow(random, 3) : 9001)))
      }
      await until(on.bench, () => page.packets(version).length === 3 + index)
    }
    expect(
      page
        .packets(version)
        .slice(2)
        .map(({ payload }) => payload.toString('hex')),
    ).toEqual(payloads.map((payload) => payload.toString('hex')))
    expect(
      page
        .frames()
        .filter(([head]) => head === 0x8a)
        .join(' '),
    ).toBe('138,hi 138,hi 138,hi')
  },
)

test('accepts local origins, configured origins and non-browser clients', async () => {
  const on = await start()
  const statuses = async (origins, more = {}) => {
    const found: number[] = []
    for (const Origin of origins)
      found.push((await open(on, request({ Origin, ...more }))).status())
    return found
  }
  const own = [
    'http://localhost:5173',
    'https://app.localhost',
    'http://127.0.0.1',
    'http://[::1]:80',
  ]
  const welcome = [...own, 'https://named.example']
  expect(await statuses(welcome, BROWSER)).toEqual(welcome.map(() => 101))
  const strangers = [
    'https://other.example',
    'http://named.example',
    'http://localhost.other.example',
    'http://127.0.0.1.other.example',
    'null',
    'http://broker.example:1883',
  ]
  expect(await statuses(strangers, BROWSER)).toEqual(strangers.map(() => 403))
  expect(await statuses(['https://broker.example:1883', 'https://other.example'])).toEqual([
    101, 403,
  ])
  expect(on.said.join()).toContain(
    'the origin https://other.example is not allowed; allow it with samsa start --mqtt-origin',
  )
})

test('ignores data that follows a rejected upgrade request', async () => {
  const on = await start(['# => all'])
  const packets = [CONNECT, { cmd: 'publish', topic: 'a', payload: 'x', qos: 0 }]
  const bytes = frame(0x82, Buffer.concat(packets.map((one) => format.generate(one))))
  const heads: [string, number][] = [
    [request({ Origin: 'https://other.example' }), 403],
    [request({ 'Sec-WebSocket-Protocol': 'chat' }), 400],
    [request({ 'Sec-WebSocket-Version': '8' }), 426],
    ['GET / HTTP/1.1\r\nHost: localhost\r\n\r\n', 426],
    [request({ Cookie: 'x'.repeat(20_000) }), 431],
  ]
  for (const [head, status] of heads) {
    const page = await open(on, Buffer.concat([Buffer.from(head), bytes]) as never)
    await until(on.bench, () => page.peer.isClosed)
    expect(page.status()).toBe(status)
  }
  expect(on.port.traffic().received).toBe(0)
})

test('a close frame or an invalid frame ends the connection and publishes the will', async () => {
  const on = await start(['# => all'])
  const will = { topic: 'will', payload: 'gone' }
  const last = [frame(0x88), frame(0x81), frame(0x80), frame(0xc2), frame(0x09), Buffer.of(0x82, 0)]
  for (const bytes of last) {
    const page = await open(on)
    page.send(frame(0x82, format.generate({ ...CONNECT, will })))
    page.send(bytes)
    await until(on.bench, () => page.peer.isClosed)
  }
  expect(on.port.traffic().received).toBe(last.length)
  expect(on.said.join()).toContain('MQTT must be sent in binary WebSocket frames')
})

test('authentication, permissions and the CONNECT timeout also apply to WebSockets', async () => {
  const guard = {
    tls: undefined,
    identify: ({ username }) => (username === 'ann' ? { type: 'User', name: 'ann' } : undefined),
    permissionsOf: () => ({ mayWrite: () => false, mayRead: () => false, mayCreate: () => false }),
  }
  const on = await start(['# => all'], undefined, guard)
  const [nobody, ann, silent] = [await open(on), await open(on), await open(on, 'GET /')]
  nobody.send(frame(0x82, format.generate(CONNECT)))
  ann.send(frame(0x82, format.generate({ ...CONNECT, username: 'ann', protocolVersion: 5 })))
  ann.send(frame(0x82, format.generate({ cmd: 'publish', topic: 'a', qos: 1, messageId: 1 }, 5)))
  await until(on.bench, () => nobody.peer.isClosed && silent.peer.isClosed)
  expect(nobody.packets()).toMatchObject([{ returnCode: 5 }])
  expect(nobody.frames().at(-1)).toEqual([0x88, Buffer.of(3, 0xe8)])
  expect(ann.packets(5)).toMatchObject([{ reasonCode: 0 }, { reasonCode: 0x87 }])
})

function bridgeTo({ clock, network }, port: number, said: string[]) {
  const webSocket = { host: `localhost:${port}`, path: '/mqtt?a=b', random: seededRandom(1) }
  return startBridge({
    network,
    clock,
    bootstrap: [{ host: 'localhost', port: 9092 }],
    routes: ['cars/# => copies', 'cars/{key}/obd <= out'].map((text) => parseAnyRoute(text, '')),
    deadLetterTopic: 'dead',
    log: (_level, message) => said.push(message),
    mqtt: { network, address: { host: 'localhost', port }, clientId: 'bridge', webSocket },
    failed: (sentence) => said.push(sentence),
  })
}

test('the bridge carries messages of various sizes in both directions over a WebSocket', async () => {
  const { bench, port, device, write, values } = await start()
  const said: string[] = []
  const texts = [1, 200, 70_000].map((length) => 'abc'.repeat(length).slice(0, length))
  await write(
    'out',
    texts.map((text) => `a ${text}`),
  )
  // The port also serves plain MQTT, so record its first bytes to check that a WebSocket is used.
  let greeting: string | undefined
  const connect = (address, events, connected) => {
    const bytes = (chunk) => {
      if (address.port === 1883) greeting ??= String(chunk)
      events.bytes(chunk)
    }
    const [drained, closed] = [() => events.drained(), (error) => events.closed(error)]
    bench.network.connect(address, { bytes, drained, closed }, connected)
  }
  const bridge = bridgeTo({ clock: bench.clock, network: { connect } }, 1883, said)
  await until(bench, () => port.traffic().delivered === 3)
  expect(greeting).toMatch(/^HTTP\/1.1 101/)
  expect(await values('obd')).toEqual(texts)
  const car = await device().connect('car')
  for (const text of texts) car.publish('cars/b/obd', text)
  await until(bench, () => bridge.traffic().delivered === 3)
  expect(await values('copies')).toEqual(texts)
  await passing(bench, bridge.stop())
})

test.each([
  ['HTTP/1.1 404 Not Found', 'failed with HTTP/1.1 404 Not Found'],
  ['HTTP/1.1 101 Yes\r\nSec-WebSocket-Accept: x', 'a wrong Sec-WebSocket-Accept'],
])(
  'the bridge sends no MQTT packet to a server that responds with %j',
  async (response, reason) => {
    const { bench } = await start()
    const [said, requests]: [string[], string[]] = [[], []]
    await bench.network.listen({ host: 'localhost', port: 8000 }, (socket) => ({
      bytes(chunk) {
        requests.push(String(chunk))
        socket.send([Buffer.from(`${response}\r\n\r\n`)])
      },
      drained: () => undefined,
      closed: () => undefined,
    }))
    const bridge = bridgeTo(bench, 8000, said)
    await until(bench, () => requests.length >= 2)
    expect(said.join()).toContain(reason)
    for (const one of requests) {
      expect(one).toMatch(/^GET \/mqtt\?a=b HTTP\/1.1\r\nHost: localhost:8000\r\n.*\r\n\r\n$/s)
    }
    await passing(bench, bridge.stop())
  },
)
