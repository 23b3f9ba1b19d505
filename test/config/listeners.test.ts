import { expect, test } from 'vitest'
import { loadConfig } from '../../src/config/load.ts'
import type { Listener } from '../../src/config/listeners.ts'

function listeners(...set: string[]): readonly Listener[] {
  return loadConfig({ set }).listeners
}

test('a listener advertises its bound host, and a wildcard is resolved per connection', () => {
  const found = listeners('listeners=A://broker:1,B://[::1]:2,C://:3,D://0.0.0.0:4', MAP)
  expect(found.map(({ host, advertised }) => [host, advertised])).toEqual([
    ['broker', { host: 'broker', port: 1 }],
    ['::1', { host: '::1', port: 2 }],
    ['', null],
    ['', null],
  ])
})

const MAP = 'listener.security.protocol.map=A:PLAINTEXT,B:PLAINTEXT,C:PLAINTEXT,D:PLAINTEXT,E:SSL'

test('advertised.listeners overrides the bound address', () => {
  const [found] = listeners(
    'listeners=PLAINTEXT://:9092',
    'advertised.listeners=PLAINTEXT://example.org:19092',
  )
  expect(found!.advertised).toMatchObject({ host: 'example.org', port: 19_092 })
})

test('controller listeners are marked and need no entry in the default protocol map', () => {
  const found = listeners(
    'listeners=PLAINTEXT://:9092,CONTROLLER://:9093',
    'controller.listener.names=CONTROLLER',
  )
  expect(found.map(({ name, protocol, isController }) => [name, protocol, isController])).toEqual([
    ['PLAINTEXT', 'PLAINTEXT', false],
    ['CONTROLLER', 'PLAINTEXT', true],
  ])
})

test('IPv4 and IPv6 listeners can share a port, and any number can use port 0', () => {
  expect(listeners('listeners=A://127.0.0.1:5,B://[::1]:5,C://:0,D://:0', MAP)).toHaveLength(4)
})

test.each([
  [
    ['listeners=PLAINTEXT:9092'],
    "Invalid entry 'PLAINTEXT:9092' in listeners: expected NAME://host:port with a port from 0 to 65535.",
  ],
  [
    ['listeners=PLAINTEXT://:99999'],
    "Invalid entry 'PLAINTEXT://:99999' in listeners: expected NAME://host:port with a port from 0 to 65535.",
  ],
  [
    ['listeners=A://:1,B://:1', MAP],
    'Listeners A and B in listeners both use port 1. Each listener needs its own port.',
  ],
  [
    ['listeners=A://:1,a://:2', MAP],
    'Listener A appears twice in listeners. Each listener needs a unique name.',
  ],
  [
    ['listeners=OTHER://:1'],
    'Listener OTHER in listeners has no security protocol. Add OTHER:PROTOCOL to listener.security.protocol.map.',
  ],
  [
    ['listeners=A://:1', 'advertised.listeners=B://x:1', MAP],
    'Listener B is in advertised.listeners but not in listeners. Use one of these names: A.',
  ],
  [
    ['listeners=A://:1', 'advertised.listeners=A://0.0.0.0:1', MAP],
    "Invalid entry 'A://0.0.0.0:1' in advertised.listeners: clients cannot connect to a wildcard address. Use a host name or IP address that clients can reach.",
  ],
  [
    ['listener.security.protocol.map=A:TLS'],
    "Invalid entry 'A:TLS' in listener.security.protocol.map: expected NAME:PROTOCOL, where PROTOCOL is one of PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL.",
  ],
])('case %#: rejects an invalid listener', (set, sentence) => {
  expect(() => listeners(...set)).toThrow(sentence)
})
