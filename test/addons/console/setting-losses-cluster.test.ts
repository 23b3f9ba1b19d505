// Tests the question about deleted records in a cluster, whose nodes have their own settings.
import { expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { RESOURCE_BROKER } from '../../../protocol/codes.ts'
import { ClusterSession } from '../../../src/addons/console/cluster-session.ts'
import { previewSetting } from '../../../src/addons/console/setting-losses.ts'
import { alterConfigs } from '../../../src/client/admin/configs.ts'
import { produce } from '../../../src/client/index.ts'
import { clientPort } from '../../../src/simulation/cluster.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { record } from './console-harness.ts'

/** Each partition of the topic t has one record of 1000 bytes. */
async function start(...replicas: number[][]) {
  const bench = await ClusterHarness.start({ nodes: 2, voters: 1 })
  async function run<T>(work: Promise<T>): Promise<T> {
    let isDone = false
    void work.finally(() => (isDone = true)).catch(() => undefined)
    await bench.until(() => isDone)
    return work
  }
  const session = new ClusterSession({
    bootstrap: [{ host: '127.0.0.1', port: clientPort(1) }],
    network: bench.wires.shared,
    clock: bench.clock,
    random: seededRandom(1),
    fs: bench.disk(1)!,
    startSearch: () => expect.fail(),
    version: 'test',
    consoleCommand: '',
    firstRecord: '',
    isReadOnly: false,
    dataDirectories: [],
  })
  await bench.createTopic('t', ...replicas)
  const client = await run(session.client())
  for (const partition of replicas.keys())
    await run(produce(client, 't', [record('x'.repeat(1000), { partition })]))
  const preview = async (change) =>
    (await run(previewSetting(session, change))).map(({ message }) => message).join()
  return { bench, run, client, preview }
}

test('a size limit counts the largest replica, also while another one is down', async () => {
  const { bench, preview } = await start([1, 2])
  await bench.kill(2)
  const limit = (value) => preview({ topic: 't', name: 'retention.bytes', value })
  expect([await limit('800'), await limit('1500')]).toEqual([expect.stringMatching(/oldest/), ''])
})

test("a node's own value hides the cluster's default, and affects only its replicas", async () => {
  const { bench, run, client, preview } = await start([1], [2])
  const name = 'log.retention.bytes'
  const set = async (node, value) => {
    await run(alterConfigs(client, [RESOURCE_BROKER, node], [{ name, value }]))
    await bench.pass(1000)
  }
  for (const node of ['1', '2']) await set(node, '-1')
  expect(await preview({ name, value: '0' })).toBe('')
  await set('', '0')
  await set('1', null)
  expect(await preview({ node: 2, name, value: null })).toMatch(/records of 1 partition /)
})
