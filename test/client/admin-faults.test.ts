// Injects each temporary error and a lost connection into each request of each admin operation,
// before and after the broker executes it. The requests are recorded, so a new one needs no case.
import { readdirSync } from 'node:fs'
import { inspect, isDeepStrictEqual } from 'node:util'
import { beforeAll, beforeEach, describe, expect, test, vi } from 'vitest'
import { type ErrorName, errors } from '../../protocol/errors.ts'
import type { Api } from '../../protocol/schema/message.ts'
import { purge } from '../../src/addons/streams/runtime/topics.ts'
import { errorResponseFor } from '../../src/broker/handlers/dispatch/error-response.ts'
import { describeLogDirs } from '../../src/client/admin/log-dirs.ts'
import { timestampRetentionMs } from '../../src/client/admin/retention.ts'
import { UNKNOWN_OUTCOME } from '../../src/client/admin/retries.ts'
import { LATEST, topicOffsets } from '../../src/client/admin/topic-offsets.ts'
import { deleteTopics } from '../../src/client/admin/topics.ts'
import { type Client, commitOffsets, Link, type TopicMetadata } from '../../src/client/index.ts'
import { TEMPORARY_ERRORS } from '../../src/client/temporary-errors.ts'
import { PeerError } from '../../src/net/peer.ts'
import { fullTest } from '../support/full-test.ts'
import { sampleOf } from '../support/sample.ts'
import { BUILDING_BLOCKS, populate, READS, type Scenario, WRITES } from './admin-scenarios.ts'
import { startHarness } from './cluster-harness.ts'
import { reportGroup } from '../../src/cli/groups/report.ts'

type Failure = ErrorName | 'lost connection'

interface Fault {
  readonly failure: Failure
  /** Whether the broker executes the request first. */
  readonly isAfter: boolean
  readonly applies: (api: string, index: number) => boolean
  /** Runs, without faults, before the client sees the failure. */
  readonly meanwhile?: () => Promise<unknown>
}

const ALL = ['lost connection', ...Object.keys(TEMPORARY_ERRORS)] as Failure[]
const SAMPLE: Failure[] = ['lost connection', 'NOT_CONTROLLER', 'NOT_COORDINATOR']
/** For these operations, a code of the table is the broker's final word. */
const FINAL: Readonly<Record<string, readonly Failure[]>> = {
  describeQuorum: ['NOT_LEADER_OR_FOLLOWER'],
  moveReplica: ['REPLICA_NOT_AVAILABLE'],
}
/** A storage error is temporary only in these requests, because another replica can take over. */
const TO_LEADERS = ['DeleteRecords', 'DescribeProducers', 'Fetch', 'ListOffsets', 'Produce']

let harness: Awaited<ReturnType<typeof startHarness>>
let topic: TopicMetadata
/** The call under test, with the requests that it has sent and that the broker has executed. */
let watched: { fault: Fault | undefined; sent: string[]; executed: string[] } | undefined

beforeAll(async () => {
  const set = [
    'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users=User:ANONYMOUS',
    'transaction.state.log.num.partitions=1',
    'transaction.state.log.replication.factor=1',
    'transaction.state.log.min.isr=1',
    'share.coordinator.state.topic.num.partitions=1',
    'share.coordinator.state.topic.replication.factor=1',
    'share.coordinator.state.topic.min.isr=1',
  ]
  harness = await startHarness({ set })
  await harness.pass(populate(harness.admin))
  topic = await harness.pass(harness.admin.topic('t'))
})

beforeEach(() => {
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its own `this`
  const { call } = Link.prototype
  vi.spyOn(Link.prototype, 'call').mockImplementation(async function (this: Link, request) {
    if (watched === undefined) return call.call(this, request)
    const { api, draft, maxVersion } = request
    const index = watched.sent.push(api.name) - 1
    const fault = watched.fault?.applies(api.name, index) ? watched.fault : undefined
    if (fault?.isAfter !== false) watched.executed.push(api.name)
    if (fault === undefined) return call.call(this, request)
    if (fault.isAfter) await call.call(this, request)
    if (fault.meanwhile !== undefined) {
      watched = undefined
      await fault.meanwhile()
    }
    if (fault.failure === 'lost connection') throw new PeerError('CONNECTION_LOST', 'lost')
    const why = { errorCode: errors[fault.failure], errorMessage: null }
    return errorResponseFor(api as Api, this.version(api, maxVersion)!, draft, why) as never
  })
})

async function play({ prepare, run, effect }: Scenario, fault?: Fault) {
  const { admin, newClient, pass } = harness
  const client = newClient({ requestTimeoutMs: 300 })
  const steps = async () => {
    await prepare?.(admin)
    const requests = (watched = { fault, sent: [] as string[], executed: [] as string[] })
    const result = await run(client, topic).catch((error: Error) => ({ rejected: error.message }))
    watched = undefined
    await client.close()
    return { ...requests, result, effect: await effect?.(admin) }
  }
  return pass(steps())
}

function mentions(result: unknown, text: string): boolean {
  return inspect(result, { depth: null, breakLength: Infinity }).includes(text)
}

async function checkSingleFaults(name: string, scenario: Scenario, failures: readonly Failure[]) {
  const healthy = await play(scenario)
  expect(healthy.result ?? {}).not.toHaveProperty('rejected')
  const last = healthy.sent.at(-1)
  expect(last).toBeDefined()
  for (const [index, api] of healthy.sent.entries()) {
    for (const failure of failures.filter((one) => !FINAL[name]?.includes(one))) {
      if (failure === 'KAFKA_STORAGE_ERROR' && !TO_LEADERS.includes(api)) continue
      const isInDoubt = TEMPORARY_ERRORS[failure as ErrorName] !== 'rejected'
      for (const isAfter of isInDoubt ? [false, true] : [false]) {
        const what = `${failure} ${isAfter ? 'after' : 'before'} request ${index}, ${api}`
        const applies = (_: string, at: number): boolean => at === index
        const { result, effect, executed } = await play(scenario, { failure, isAfter, applies })
        if (scenario.isOnce) {
          expect(executed.filter((one) => one === last).length, what).toBeLessThanOrEqual(1)
          if (isInDoubt && mentions(result, UNKNOWN_OUTCOME)) continue
        }
        expect([result, effect], what).toEqual([healthy.result, healthy.effect])
      }
    }
  }
}

describe.each(sampleOf([...Object.entries(READS), ...Object.entries(WRITES)], 6))(
  '%s',
  (name, scenario) => {
    test('has the same result after each kind of fault, or reports an unknown outcome', () =>
      checkSingleFaults(name, scenario, SAMPLE))

    fullTest('does so after every temporary error', () => checkSingleFaults(name, scenario, ALL))

    test('never takes an error that persists for a result', async () => {
      const healthy = await play(scenario)
      for (const failing of new Set(healthy.sent)) {
        const applies = (api: string): boolean => api === failing
        const { result } = await play(scenario, {
          failure: 'REQUEST_TIMED_OUT',
          isAfter: false,
          applies,
        })
        const isHonest =
          mentions(result, 'rejected:') ||
          mentions(result, `errorCode: ${errors.REQUEST_TIMED_OUT}`) ||
          isDeepStrictEqual(result, scenario.unknown ?? healthy.result)
        expect(isHonest, `${failing}: ${inspect(result)}`).toBe(true)
      }
    })
  },
)

test('every exported operation has a scenario', async () => {
  const folder = new URL('../../src/client/admin/', import.meta.url)
  const names: string[] = []
  for (const file of readdirSync(folder)) {
    const module = (await import(new URL(file, folder).href)) as Record<string, unknown>
    names.push(...Object.keys(module).filter((name) => typeof module[name] === 'function'))
  }
  const known = [...Object.keys(READS), ...Object.keys(WRITES), ...BUILDING_BLOCKS].filter(
    (name) => !name.includes('.'),
  )
  expect(names.toSorted()).toEqual(known.toSorted())
})

test.each(['deleteAllRecords', 'deleteRecordsAt', 'emptyTopics'])(
  'a repeated %s keeps a record that arrived after the first attempt',
  async (name) => {
    const scenario = WRITES[name]!
    for (const failure of ['lost connection', 'REQUEST_TIMED_OUT'] as const) {
      const { effect } = await play(scenario, {
        failure,
        isAfter: true,
        applies: (api) => api === 'DeleteRecords',
        meanwhile: () => scenario.prepare!(harness.admin),
      })
      expect(effect, failure).toBe(1)
    }
  },
)

test.each([
  ['committedOffsets', 15_000],
  ['describeEachGroup', 5000],
])('%s reports its wait for a coordinator, and ends after %i ms', async (name, waitMs) => {
  const onOutage = vi.fn<() => void>()
  const client = harness.newClient({ onOutage, patienceMs: 5000, requestTimeoutMs: 15_000 })
  const applies = (api: string): boolean => api === 'OffsetFetch' || api === 'DescribeGroups'
  const fault: Fault = { failure: 'COORDINATOR_LOAD_IN_PROGRESS', isAfter: false, applies }
  const started = client.clock.monotonic()
  watched = { fault, sent: [], executed: [] }
  const error = await harness.pass(READS[name]!.run(client, topic)).catch((own: unknown) => own)
  watched = undefined
  expect(error).toMatchObject({ code: fault.failure })
  expect(onOutage).toHaveBeenCalledOnce()
  expect(client.clock.monotonic() - started).toBeLessThan(waitMs + 1000)
})

test.each(['alterConfigs', 'createAcls', 'createTopics', 'ensureTopics'])(
  "%s fails at once if the controller's disk is full",
  async (name) => {
    const applies = (api: string): boolean => /^(Create|IncrementalAlter)/.test(api)
    const fault: Fault = { failure: 'KAFKA_STORAGE_ERROR', isAfter: false, applies }
    const { sent, result } = await play(WRITES[name]!, fault)
    expect([sent.filter(applies).length, mentions(result, UNKNOWN_OUTCOME)]).toEqual([1, false])
  },
)

test("a job's purge is not repeated, because its records wait for it", async () => {
  const applies = (api: string): boolean => api === 'DeleteRecords'
  const fault: Fault = { failure: 'NOT_LEADER_OR_FOLLOWER', isAfter: false, applies }
  const { sent } = await play({ run: (client) => purge(client, 'd', 0, 1) }, fault)
  expect(sent.filter(applies)).toHaveLength(1)
})

test('a missing topic and a refused connection fail without a retry', async () => {
  const { newClient, pass } = harness
  const client = newClient()
  const unreachable = newClient({ bootstrap: [{ host: '127.0.0.1', port: 1 }] })
  const waits = async (run: (client: Client) => Promise<unknown>, own = client) => {
    const { clock } = own
    const started = clock.monotonic()
    const ended = run(own).then(
      () => clock.monotonic(),
      () => clock.monotonic(),
    )
    return (await pass(ended)) - started >= 50
  }
  expect(await waits((own) => deleteTopics(own, ['missing']))).toBe(false)
  expect(await waits((own) => timestampRetentionMs(own, 'missing'))).toBe(false)
  expect(await waits((own) => describeLogDirs(own, 9))).toBe(false)
  for (const [name, { run }] of Object.entries({ ...READS, ...WRITES }))
    expect(await waits((own) => run(own, topic), unreachable), name).toBe(false)
})

test("a group's total lag is unknown if the end of one partition is", async () => {
  const run = async (client: Client) => {
    const report = await reportGroup(client, 'two')
    return [report?.lag, report?.partitions.map(({ lag }) => lag)]
  }
  const prepare = (client: Client) =>
    commitOffsets(
      client,
      'two',
      new Map([
        [
          't',
          new Map([
            [0, 1],
            [1, 0],
          ]),
        ],
      ]),
    )
  expect((await play({ prepare, run })).result).toEqual([2, [2, 0]])
  const hideFirst = (client: Client): Client => {
    const metadata = client.metadata.bind(client)
    vi.spyOn(client, 'metadata').mockImplementation(async (names) => {
      const response = await metadata(names)
      const topics = response.topics.map((one) => ({
        ...one,
        partitions: one.partitions.map((at) =>
          at.partitionIndex === 0 ? { ...at, leaderId: -1 } : at,
        ),
      }))
      return { ...response, topics }
    })
    return client
  }
  expect((await play({ run: (client) => run(hideFirst(client)) })).result).toEqual([
    null,
    [null, 0],
  ])
})

test('offsets follow a leader that has moved', async () => {
  const { cluster, admin, create, pass, write } = await startHarness({ nodes: 2 })
  await create('moved', 1)
  await write('moved', 'abc')
  const stale = { name: 'moved', partitions: [{ partitionIndex: 0, leaderId: 2 }] }
  await cluster.running(2)
  expect(await pass(topicOffsets(admin, [stale], LATEST))).toEqual(
    new Map([['moved', new Map([[0, 3]])]]),
  )
})
