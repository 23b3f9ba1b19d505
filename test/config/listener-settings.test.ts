import { expect, test } from 'vitest'
import { type BrokerConfig, loadConfig } from '../../src/config/load.ts'

function withFile(text: string, more: { port?: number; set?: string[] }): BrokerConfig {
  return loadConfig({ file: { name: 'server.properties', text }, ...more })
}

function ports(config: BrokerConfig): [string, number, number | undefined][] {
  return config.listeners.map(({ name, port, advertised }) => [name, port, advertised?.port])
}

test.each([
  'advertised.listeners=PLAINTEXT://localhost:9092',
  'listeners=PLAINTEXT://:9095\nadvertised.listeners=PLAINTEXT://localhost:9095',
])('--port also changes the advertised port: %j', (text) => {
  const config = withFile(text, { port: 34_501 })
  expect(ports(config)).toEqual([['PLAINTEXT', 34_501, 34_501]])
  expect(config.warnings).toEqual([])
})

test('--port changes one listener and its advertised address, not the others', () => {
  const text = [
    'listeners=CONTROLLER://:9093,INSIDE://:29092,HOST://:9092',
    'advertised.listeners=HOST://localhost:9092, INSIDE://broker:29092',
    'controller.listener.names=CONTROLLER',
    'listener.security.protocol.map=CONTROLLER:PLAINTEXT,INSIDE:PLAINTEXT,HOST:PLAINTEXT',
  ].join('\n')
  expect(ports(withFile(text, { port: 5 }))).toEqual([
    ['CONTROLLER', 9093, undefined],
    ['INSIDE', 5, 5],
    ['HOST', 9092, 9092],
  ])
})

test('keeps an advertised port that differed from the listener port, and warns', () => {
  const text = 'listeners=PLAINTEXT://:9092\nadvertised.listeners=PLAINTEXT://proxy:443'
  const config = withFile(text, { port: 5 })
  expect(ports(config)).toEqual([['PLAINTEXT', 5, 443]])
  expect(config.warnings).toEqual([
    'Listener PLAINTEXT uses port 5, but clients are told to connect to proxy:443. Unless that ' +
      'port is forwarded to the listener, use the same port in listeners (from the command ' +
      'line) and advertised.listeners (from the file).',
  ])
})

test('warns if --set listeners does not match the advertised port in the file', () => {
  const text = 'advertised.listeners=PLAINTEXT://localhost:9092'
  const moved = withFile(text, { set: ['listeners=PLAINTEXT://localhost:5'] })
  expect(moved.warnings).toHaveLength(1)
  expect(moved.warnings[0]).toMatch(
    /connect to localhost:9092\. .* advertised\.listeners \(from the file\)/,
  )
  expect(withFile(text, { set: ['listeners=PLAINTEXT://:9092'] }).warnings).toEqual([])
})
