// Tests that the console builds no value from a partial reply without saying so.
import { beforeAll, expect, test, vi } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Api } from '../../../protocol/schema/message.ts'
import { ClusterSession } from '../../../src/addons/console/cluster-session.ts'
import { describeGroup } from '../../../src/addons/console/groups.ts'
import { describeOverview } from '../../../src/addons/console/overview.ts'
import {
  deleteTopic,
  describeTopic,
  emptyTopic,
  getTopicStats,
} from '../../../src/addons/console/topics.ts'
import { errorResponseFor } from '../../../src/broker/handlers/dispatch/error-response.ts'
import { deleteRecordsAt } from '../../../src/client/admin/delete-all-records.ts'
import { commitOffsets, EARLIEST, Link } from '../../../src/client/index.ts'
import { startHarness } from '../../client/cluster-harness.ts'
import { fullTest } from '../../support/full-test.ts'

let harness: Awaited<ReturnType<typeof startHarness>>

beforeAll(async () => {
  harness = await startHarness({ nodes: 2 })
  await harness.cluster.createTopic('t', [1, 2], [2, 1])
  await harness.write('t', 'abc')
})

function newSession(): ClusterSession {
  const { cluster, admin } = harness
  return new ClusterSession({
    bootstrap: admin.target.bootstrap,
    network: cluster.wires.shared,
    clock: cluster.clock,
    random: seededRandom(1),
    fs: cluster.disk(1)!,
    startSearch: () => expect.unreachable(),
    version: 'test',
    consoleCommand: '',
    firstRecord: '',
    isReadOnly: false,
    dataDirectories: [],
  })
}

/** Makes `node` fail the requests of one API whose JSON contains `text`. */
async function failAt(session: ClusterSession, node: number, name: string, text = '') {
  const link = await harness.pass(session.client().then((client) => client.link(node)))
  return vi.spyOn(link, 'call').mockImplementation(async (request) => {
    const { api, draft, maxVersion } = request
    if (api.name !== name || !JSON.stringify(draft).includes(text))
      return Link.prototype.call.call(link, request)
    const why = { errorCode: errors.REQUEST_TIMED_OUT, errorMessage: null }
    return errorResponseFor(api as Api, link.version(api, maxVersion)!, draft, why) as never
  })
}

test('a size is unknown if a replica does not report its own', async () => {
  const session = newSession()
  const sizes = async () => [
    (await harness.pass(getTopicStats(session, { topics: ['t'] }))).bytes[0],
    (await harness.pass(describeTopic(session, { topic: 't' }))).partitions[0].bytes,
  ]
  expect(await sizes()).toEqual([expect.any(Number), expect.any(Number)])
  await failAt(session, 2, 'DescribeLogDirs')
  expect(await sizes()).toEqual([null, null])
})

fullTest('the overview says that its throughput lacks a partition', async () => {
  const session = newSession()
  const failures = async () => {
    await harness.cluster.pass(20_000)
    return (await harness.pass(describeOverview(session))).failures
  }
  const partial = ['Could not check the throughput of 1 partition: no leader responded.']
  expect([await failures(), await failures()]).toEqual([[], []])
  const fault = await failAt(session, 2, 'ListOffsets')
  expect(await failures()).toEqual(partial)
  fault.mockRestore()
  // A rate needs two samples.
  expect([await failures(), await failures()]).toEqual([partial, []])
})

test('the overview says that its transactions lack a coordinator', async () => {
  const session = newSession()
  await failAt(session, 2, 'ListTransactions')
  expect((await harness.pass(describeOverview(session))).failures).toEqual([
    'Could not check all transactions: a coordinator is unavailable.',
  ])
})

test('a lag is unknown if the start of the log is', async () => {
  const { admin, pass } = harness
  const session = newSession()
  await pass(commitOffsets(admin, 'g', new Map([['t', new Map([[0, 0]])]])))
  await pass(deleteRecordsAt(admin, 1, [{ topic: 't', partition: 0, offset: 2 }]))
  const lag = async () => (await pass(describeGroup(session, { group: 'g' }))).offsets[0].lag
  expect(await lag()).toBe(1)
  await failAt(session, 1, 'ListOffsets', `"timestamp":${EARLIEST}`)
  expect(await lag()).toBeNull()
})

test.each([
  ['DeleteRecords', emptyTopic],
  ['DeleteTopics', deleteTopic],
])('a %s that timed out is not reported as undone', async (api, change) => {
  const session = newSession()
  for (const node of [1, 2]) await failAt(session, node, api)
  await expect(harness.pass(change(session, { topic: 't' }))).rejects.toThrow(
    'may not have been deleted: REQUEST_TIMED_OUT',
  )
})
