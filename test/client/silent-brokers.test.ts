// Tests brokers that accept a connection but do not respond, and leaders that die during a request.
import { expect, test, vi } from 'vitest'
import { sleep } from '../../base/retry.ts'
import { Fetch } from '../../protocol/api/01-fetch.ts'
import { errors } from '../../protocol/errors.ts'
import { toStartFailure } from '../../src/cli/shared/connection.ts'
import { persist, sendForGroups } from '../../src/client/admin/retries.ts'
import { Coordinator } from '../../src/client/connection/coordinator.ts'
import { Client, ClientError, type ClientOptions } from '../../src/client/index.ts'
import type { Network } from '../../src/net/network.ts'
import { PeerError } from '../../src/net/peer.ts'
import { FakeCluster } from './fake-cluster.ts'

async function start(nodes: number, options: Partial<ClientOptions> = {}) {
  const cluster = await FakeCluster.start(nodes)
  const { clock, network } = cluster
  const bootstrap = Array.from({ length: nodes }, (_, node) => cluster.address(node))
  const onSilence = vi.fn<(message: string) => void>()
  const settings = { network, clock, bootstrap, onSilence, ...options }
  return { cluster, clock, bootstrap, onSilence, settings, client: new Client(settings) }
}

test('a paused bootstrap broker delays only the first request, briefly and silently', async () => {
  const { cluster, clock, client, onSilence } = await start(3)
  cluster.muteNode = 0
  const started = clock.monotonic()
  for (let i = 0; i < 3; i++) await cluster.run(client.metadata([]))
  expect(clock.monotonic() - started).toBeLessThan(1500)
  await cluster.run(sleep(clock, 10_000))
  expect(onSilence).not.toHaveBeenCalled()
})

test('a slow bootstrap broker is used if the others are down', async () => {
  const { cluster, clock, bootstrap, settings, onSilence } = await start(1)
  const connect: Network['connect'] = (to, ...rest) => {
    const delayMs = to.port === 1 ? 0 : 8000
    clock.at(clock.monotonic() + delayMs, () => void cluster.network.connect(to, ...rest))
  }
  const network = Object.create(cluster.network, { connect: { value: connect } }) as Network
  const down = { host: '127.0.0.1', port: 1 }
  const client = new Client({ ...settings, network, bootstrap: [...bootstrap, down] })
  expect((await cluster.run(client.bootstrap())).peer.address).toEqual(bootstrap[0])
  expect(onSilence.mock.calls).toEqual([
    [`No response from 127.0.0.1:${bootstrap[0]!.port} for 5 s`],
  ])
})

test('the error for a paused broker does not advise starting one', async () => {
  const { cluster, client, bootstrap } = await start(1)
  cluster.isMute = true
  const error = await cluster.run(client.bootstrap().catch((own: unknown) => own))
  const { message } = toStartFailure(error, bootstrap) as Error
  expect(message).toMatch(/timed out.*paused/)
  expect(message).not.toContain('samsa start')
})

const FETCH = { maxWaitMs: 20_000, minBytes: 1, topics: [], forgottenTopicsData: [] }

test.each<[string, number, (client: Client) => Promise<unknown>]>([
  ['a request', 1, (client) => client.metadata([])],
  ['a new connection', 1, (client) => client.link(1)],
  ['a long poll', 0, (client) => client.send(Fetch, FETCH)],
  [
    'a request behind a long poll',
    0,
    (client) => Promise.all([client.send(Fetch, FETCH), client.metadata([])]),
  ],
])('%s without a response is reported %i times', async (_, count, run) => {
  const { cluster, clock, client, onSilence } = await start(2)
  await cluster.run(client.metadata([]))
  await cluster.run(sleep(clock, 6000))
  cluster.isMute = true
  await expect(cluster.run(run(client))).rejects.toThrow('no response')
  expect(onSilence).toHaveBeenCalledTimes(count)
})

const LOST = new PeerError('CONNECTION_LOST', 'lost')

test.each([
  new PeerError('CONNECT_FAILED', 'refused'),
  new ClientError('NO_NODE', 'The cluster has no available broker with node id 1'),
])('after a lost connection, but not at first, $code waits for the failover', async (down) => {
  const { cluster, client } = await start(1)
  const previous: (number | undefined)[] = []
  const failing = (...failures: Error[]) =>
    cluster.run(
      persist(client, async (previousError) => {
        previous.push(previousError)
        if (failures.length > 0) throw failures.shift()!
        return 'done'
      }),
    )
  expect(await failing(LOST, down, down)).toBe('done')
  expect(previous.slice(1)).toEqual(Array(3).fill(errors.NETWORK_EXCEPTION))
  await expect(failing(down)).rejects.toBe(down)
})

test('groups follow a coordinator that dies during the request', async () => {
  const { cluster, client } = await start(1)
  vi.spyOn(Coordinator.prototype, 'request').mockImplementation(({ send }) => send(2))
  const results = sendForGroups(client, 1, ['a', 'b'], async (to, groupIds) => {
    if (to === 1) throw LOST
    return groupIds.map((groupId) => ({ groupId }))
  })
  expect(await cluster.run(results)).toEqual([{ groupId: 'a' }, { groupId: 'b' }])
})
