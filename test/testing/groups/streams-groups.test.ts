// Tests the fixture with a Kafka Streams group (group.protocol=streams), whose members are assigned
// tasks.
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { StreamsGroupHeartbeat } from '../../../protocol/api/88-streams-group-heartbeat.ts'
import { errorName } from '../../../protocol/errors.ts'
import { connectClient, consume } from '../../../src/client/index.ts'
import { commitOffsets } from '../../../src/client/admin/group-offsets.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { subtopology, topologyOf } from '../../broker/coordinator/group/streams/topologies.ts'
import { codecs } from '../../support/batches.ts'
import { coordinatorOf } from '../../../src/client/connection/coordinator.ts'

const NO_TASKS = { activeTasks: [], standbyTasks: [], warmupTasks: [] }
const JOIN = {
  ...NO_TASKS,
  memberEpoch: 0,
  rebalanceTimeoutMs: 60_000,
  topology: topologyOf(subtopology('0', { sourceTopics: ['lines'] })),
  processId: 'p',
  clientTags: [],
}

let kafka
let client

beforeAll(async () => {
  kafka = await startKafka({
    topics: { lines: 1 },
    config: {
      'group.streams.initial.rebalance.delay.ms': '0',
      'group.streams.assignment.interval.ms': '0',
    },
  })
  const [host, port] = kafka.bootstrapServers.split(':')
  const bootstrap = [{ host, port: Number(port) }]
  const around = { network: tcpNetwork(), clock: systemClock() }
  client = await connectClient({ ...around, bootstrap, clientId: 'app' })
})
beforeEach(() => kafka.reset())
afterAll(async () => {
  await client.close()
  await kafka.stop()
})

async function beat(fields) {
  const to = await coordinatorOf(client, 'app')
  const draft = { groupId: 'app', memberId: 'm', endpointInformationEpoch: 0, ...fields }
  return client.send(StreamsGroupHeartbeat, draft, { to })
}

/** Joins the group and resolves with the member epoch once the task is assigned. */
async function join(): Promise<number> {
  let response = await beat(JOIN)
  while (!response.activeTasks?.length) response = await beat({ memberEpoch: response.memberEpoch })
  const { memberEpoch, activeTasks } = response
  return (await beat({ ...NO_TASKS, memberEpoch, activeTasks })).memberEpoch
}

test('waitForGroup waits until members fetch, and lag remains until they commit', async () => {
  const epoch = await join()
  await kafka.produce('lines', 'a')
  await expect(kafka.waitForGroup('app', { timeoutMs: 20 })).rejects.toThrow(
    'The consumers of the group app have not started fetching from lines-0.',
  )
  for await (const _ of consume(client, 'lines', { codecs })) continue
  await kafka.waitForGroup('app')
  expect(await kafka.lag('app')).toBe(1)
  const committer = { memberId: 'm', generationId: epoch, isOfConsumerProtocol: true }
  await commitOffsets(client, 'app', new Map([['lines', new Map([[0, 1]])]]), committer)
  await kafka.waitForNoLag('app')
  await beat({ memberEpoch: -1 })
})

test('reports lag after all members have left, also for topics without a commit', async () => {
  await join()
  await beat({ memberEpoch: -1 })
  await kafka.produce('lines', 'a', 'b')
  expect(await kafka.lag('app')).toBe(2)
})

test('advancing the clock expires members, which must then rejoin', async () => {
  const memberEpoch = await join()
  await kafka.clock.advance('30s')
  expect(errorName((await beat({ memberEpoch })).errorCode)).toBe('NONE')
  await kafka.clock.advance('1m', { sessions: true })
  expect(errorName((await beat({ memberEpoch })).errorCode)).toBe('UNKNOWN_MEMBER_ID')
  await beat({ memberEpoch: await join() })
  await beat({ memberEpoch: -1 })
})
