// Tests that the changelogs of windows keep all open windows, however old, and no expired ones.
import { describe, expect, test } from 'vitest'
import { CreateAcls } from '../../../protocol/api/30-create-acls.ts'
import {
  JoinWindows,
  SessionWindows,
  SlidingWindows,
  TimeWindows,
} from '../../../src/addons/streams/index.ts'
import { OPERATIONS, RESOURCE_TYPES } from '../../../src/broker/controller/authorizer.ts'
import { describeTopicConfigs } from '../../../src/client/admin/configs.ts'
import { sampledTest } from '../../support/full-test.ts'
import { scratchDirectory } from '../../support/samsa-process.ts'
import { GUARANTEES, text } from './stage.ts'
import { DAY_MS, HOUR_MS, timed, type VirtualStage, virtualStage } from './virtual-stage.ts'

const CHANGELOG = 'app-c-changelog'
const counting = (windows) => (builder) =>
  builder
    .stream('in', timed)
    .groupByKey()
    .windowedBy(windows)
    .count({ as: 'c' })
    .toStream()
    .flatMap((_key, count) => (count === null ? [] : [['k', `${count}`]]), text)
    .to('out')
const hourly = counting(TimeWindows.ofSizeWithNoGrace(HOUR_MS))
const joining = (builder) =>
  builder
    .stream('in', timed)
    .join(
      builder.stream('other', timed),
      () => '1',
      JoinWindows.ofTimeDifferenceWithNoGrace(1000),
      { name: 'c' },
    )
    .to('out', text)
const JOBS = {
  'tumbling windows': counting(TimeWindows.ofSizeWithNoGrace(1000)),
  'sliding windows': counting(SlidingWindows.ofTimeDifferenceAndGrace(1000, 0)),
  sessions: counting(SessionWindows.ofInactivityGapWithNoGrace(1000)),
  'a join': joining,
}

/** Returns the number of keys that compaction would leave in the changelogs. */
async function liveKeys({ admin, pass, records }: VirtualStage): Promise<number> {
  const keys = new Set<string>()
  for (const { name } of (await pass(admin.metadata(null))).topics) {
    if (!name!.endsWith('-changelog')) continue
    for (const { key, value } of await records(name!))
      keys[value === null ? 'delete' : 'add'](`${name} ${Buffer.from(key!).toString('hex')}`)
  }
  return keys.size
}

sampledTest(4).each(Object.keys(JOBS))('%s of old events survive a restart', async (job) => {
  const { send, run, close, now, messages, values } = await virtualStage({
    in: 1,
    other: 1,
    out: 1,
  })
  const at = now() - 3 * DAY_MS
  await send('in', [at, at])
  await run(JOBS[job])
  await close()
  await send(job === 'a join' ? 'other' : 'in', [at])
  await run(JOBS[job])
  expect([await values('out'), messages]).toEqual([
    job === 'a join' ? ['1', '1'] : ['1', '2', '3'],
    [],
  ])
})

describe.each(['memory', 'disk'])('in %s', (place) => {
  sampledTest(4).each(Object.keys(JOBS))(
    'expired %s get tombstones, across restarts',
    async (job) => {
      const stage = await virtualStage({ in: 1, other: 1, out: 1 })
      const options = place === 'disk' ? { stateDir: scratchDirectory() } : {}
      let time = stage.now() - DAY_MS
      for (let run = 0; run < 4; run++) {
        for (let key = 0; key < 20; key++)
          await stage.send('in', [(time += 5000)], { key: `${key}` })
        const streams = stage.start(JOBS[job], options)
        // The lock of a state directory takes real time.
        await expect
          .poll(() => stage.cluster.pass(1000).then(() => streams.state), { timeout: 100_000 })
          .toBe('RUNNING')
        await stage.cluster.pass(1000)
        await stage.close()
      }
      // The last change has expired the entries of the record before it.
      expect([await liveKeys(stage), stage.messages]).toEqual([2, []])
    },
  )
})

sampledTest(2).each(GUARANTEES)(
  'a longer grace period reopens no expired window (%s)',
  async (processingGuarantee) => {
    const { send, run, close, now, values, messages } = await virtualStage({ in: 1, out: 1 })
    const at = Math.floor(now() / 1000 - 60) * 1000
    await send('in', [at, at, at + 5000, at + 5000])
    await run(JOBS['tumbling windows'], { processingGuarantee })
    for (let i = 0; i < 2; i++) {
      await close()
      await send('in', [at, at + 5000])
      await run(counting(TimeWindows.ofSizeAndGrace(1000, HOUR_MS)), { processingGuarantee })
      expect(messages.splice(0)).toEqual([expect.stringMatching(/too late/)])
    }
    expect(await values('out')).toEqual(['1', '2', '1', '2', '3', '4'])
  },
)

describe('a changelog with cleanup.policy=compact,delete', () => {
  async function setUp(retentionMs: number, denied: number[] = []) {
    const stage = await virtualStage({ in: 1, out: 1, [CHANGELOG]: 1 }, [
      'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found=true',
    ])
    await stage.configure(CHANGELOG, 'cleanup.policy', 'compact,delete')
    await stage.configure(CHANGELOG, 'retention.ms', `${retentionMs}`)
    const [ALL, DENY, ALLOW] = [2, 2, 3]
    const on = {
      resourceType: RESOURCE_TYPES.TOPIC,
      resourceName: CHANGELOG,
      principal: 'User:*',
      host: '*',
    }
    const creations = [
      { ...on, operation: ALL, permissionType: ALLOW },
      ...denied.map((operation) => ({ ...on, operation, permissionType: DENY })),
    ]
    await stage.pass(stage.admin.send(CreateAcls, { creations }))
    return stage
  }

  test('is converted', async () => {
    const { run, admin, pass, messages } = await setUp(DAY_MS)
    await run(hourly)
    const [{ configs }] = await pass(describeTopicConfigs(admin, [CHANGELOG], ['cleanup.policy']))
    expect([configs[0]!.value, messages]).toEqual(['compact', []])
  })

  test.each([
    [[OPERATIONS.ALTER_CONFIGS]],
    [[OPERATIONS.ALTER_CONFIGS, OPERATIONS.DESCRIBE_CONFIGS]],
  ])(
    'that cannot be converted stops the job only at an event that is too old (%j)',
    async (denied) => {
      const { send, run, close, now, failures, values } = await setUp(DAY_MS + HOUR_MS, denied)
      await run(hourly)
      await close()
      await send('in', [now() - 3 * DAY_MS])
      await run(hourly, { failedRecords: 'skip' })
      expect(failures).toMatchObject([
        {
          code: 'CHANGELOG',
          message: expect.stringMatching(/would delete open windows.*AlterConfigs/),
        },
      ])
      expect(await values('out')).toEqual([])
    },
  )

  test.each([
    [-1, 3 * DAY_MS],
    [DAY_MS, HOUR_MS],
  ])(
    'with retention.ms=%i needs no permission for an event of age %i',
    async (retentionMs, ageMs) => {
      const { send, run, now, messages, values } = await setUp(retentionMs, [
        OPERATIONS.ALTER_CONFIGS,
      ])
      await send('in', [now() - ageMs])
      await run(hourly)
      expect([await values('out'), messages]).toEqual([['1'], []])
    },
  )

  test('whose retention is shorter than a window rejects the start', async () => {
    const { run, messages } = await setUp(60_000, [OPERATIONS.ALTER_CONFIGS])
    await run(hourly)
    expect(messages).toEqual([expect.stringMatching(/needs records for 3600000 ms/)])
  })
})
