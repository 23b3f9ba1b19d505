import { expect, test } from 'vitest'
import { nodeEndpoint } from '../../../src/broker/handlers/metadata/endpoints.ts'
import type { RequestContext } from '../../../src/broker/handlers/dispatch/handler.ts'

/** Returns the address that a container at 172.17.0.2 advertises to a client at `remote`. */
function told(remote: string, containerHost: string | null): unknown {
  const registered = { name: 'PLAINTEXT', host: '127.0.0.1', port: 9092, securityProtocol: 0 }
  const broker = {
    id: 1,
    fenced: false,
    rack: null,
    endpoints: new Map([['PLAINTEXT', registered]]),
  }
  const notices: string[] = []
  const context = {
    connection: {
      listenerName: 'PLAINTEXT',
      socket: {
        local: { host: '::ffff:172.17.0.2', port: 9092 },
        remote: { host: remote, port: 5 },
      },
    },
    node: {
      id: 1,
      advertisesConnectionAddress: () => true,
      configLayers: () => ({ brokerOverrides: new Map() }),
      config: { get: () => containerHost },
      metadata: { image: () => ({ brokers: new Map([[1, broker]]) }) },
      notices: { warnOfAdvertisedAddress: () => notices.push('warned') },
    },
  } as unknown as RequestContext<unknown>
  const { host, port } = nodeEndpoint(context, 1)!
  return [`${host}:${port}`, ...notices]
}

test('a container advertises localhost to its host and its own address to other containers', () => {
  expect(told('::ffff:172.17.0.1', '172.17.0.1')).toEqual(['localhost:9092'])
  expect(told('172.17.0.2', '172.17.0.1')).toEqual(['localhost:9092'])
  expect(told('172.18.0.1', '172.17.0.1,172.18.0.1')).toEqual(['localhost:9092'])
  expect(told('172.17.0.3', '172.17.0.1')).toEqual(['172.17.0.2:9092'])
})

test('outside a container, a remote client gets the address it connected to, with a warning', () => {
  expect(told('172.17.0.1', null)).toEqual(['172.17.0.2:9092', 'warned'])
})
