// The registry of `samsa cluster start --schema-registry-port`, with an in-memory broker as the node.
import { expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { seededRandom } from '../../../base/random.ts'
import { cluster } from '../../../src/cli/cluster/command.ts'
import { planFor } from '../../../src/cli/cluster/plan.ts'
import { openRegistry } from '../../../src/cli/cluster/schema-registry.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { startTarget } from '../../addons/seed/harness.ts'
import { fakeContext } from '../fake-context.ts'

const contextOf = () => fakeContext({ network: async () => tcpNetwork(), clock: systemClock() })

async function open() {
  const context = contextOf()
  const registry = await openRegistry(context, context, 0)
  onTestFinished(() => registry.close())
  return registry
}

test('stores schemas in the cluster, so that the next start serves them', async () => {
  const { port } = (await startTarget()).started
  const plan = planFor(undefined, { voters: 1, port, set: [] }, seededRandom(1))
  const first = await open()
  await first.start(plan)
  const response = await fetch(`${first.url}/subjects/t-value/versions`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ schema: '"string"' }),
  })
  expect(await response.json()).toMatchObject({ id: 1 })
  await first.close()
  await expect(fetch(`${first.url}/subjects`)).rejects.toThrow('fetch failed')
  const second = await open()
  await second.start(plan)
  expect(await (await fetch(`${second.url}/subjects`)).json()).toEqual(['t-value'])
})

test('rejects a port that is taken before it creates the cluster', async () => {
  const { port } = new URL((await open()).url)
  const context = contextOf()
  await expect(
    cluster(context, ['start', '--data-dir', '/data', '--schema-registry-port', port]),
  ).rejects.toThrow(new RegExp(`${port}.*--schema-registry-port`, 's'))
  expect(context.fs.stat('/data')).toBeUndefined()
})

test('rejects the option for other actions', async () => {
  await expect(cluster(contextOf(), ['status', '--schema-registry-port', '0'])).rejects.toThrow(
    '--schema-registry-port, which applies only to start',
  )
})
