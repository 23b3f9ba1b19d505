// Tests the start of a job whose offsets were deleted or have expired.
import { expect, test } from 'vitest'
import { deleteGroupOffsets } from '../../../src/client/admin/group-offsets.ts'
import { deleteGroup } from '../../../src/client/admin/groups.ts'
import { increasePartitions } from '../../../src/client/admin/topics.ts'
import { sampledTest } from '../../support/full-test.ts'
import { text } from './stage.ts'
import { acceptanceIn, virtualStage } from './virtual-stage.ts'

const count = (records) =>
  records.groupByKey().count({ as: 'n' }).toStream().mapValues(String, text.value).to('out')
const JOBS = {
  'a count': (b) => count(b.stream('in', text)),
  'a count of two inputs': (b) => count(b.stream('in', text).merge(b.stream('idle', text))),
  'a count after a repartition': (b) => count(b.stream('in', text).repartition({ partitions: 2 })),
}

async function stageAfter(job) {
  const stage = await virtualStage({ in: 2, idle: 2, out: 1 })
  await stage.send('in', ['x'], { key: 'a', partition: 0 })
  await stage.send('in', ['x'], { key: 'd', partition: 1 })
  await stage.run(JOBS[job])
  await stage.close()
  const expire = async () => {
    await stage.configure('in', 'retention.ms', '1')
    await stage.cluster.pass(10_000)
    await stage.configure('in', 'retention.ms', null)
    expect(await stage.records('in')).toEqual([])
  }
  const deleteOffset = (partition: number) =>
    stage.pass(deleteGroupOffsets(stage.admin, 'app', [{ topic: 'in', partition }]))
  return { ...stage, expire, deleteOffset }
}

sampledTest(3).each(Object.keys(JOBS))(
  '%s is rejected without the offset of one partition',
  async (job) => {
    const { run, deleteOffset, messages, failures, values } = await stageAfter(job)
    await deleteOffset(0)
    await run(JOBS[job])
    expect(failures).toMatchObject([{ code: 'CHANGED' }])
    expect(messages).toEqual([expect.stringContaining('has no offset for in-0')])
    expect(await values('out')).toEqual(['1', '1'])
    await run(JOBS[job], acceptanceIn(messages[0]!))
    expect([await values('out'), failures.length]).toEqual([['1', '1', '2'], 1])
  },
)

sampledTest(3).each(Object.keys(JOBS))(
  '%s needs no offset for a partition without records',
  async (job) => {
    const { run, send, expire, deleteOffset, messages, values } = await stageAfter(job)
    await expire()
    await deleteOffset(0)
    await run(JOBS[job])
    await send('in', ['x'], { key: 'a', partition: 0 })
    await run(JOBS[job])
    expect([await values('out'), messages]).toEqual([['1', '1', '2'], []])
  },
)

sampledTest(2).each(['a count', 'a count of two inputs'])(
  '%s continues after all its offsets and records have expired',
  async (job) => {
    const { run, send, expire, pass, admin, cluster, messages, values } = await stageAfter(job)
    await expire()
    await pass(deleteGroup(admin, 'app'))
    await run(JOBS[job])
    await send('in', ['x'], { key: 'a', partition: 0 })
    await cluster.pass(5000)
    expect([await values('out'), messages]).toEqual([['1', '1', '2'], []])
  },
)

test('a partition that was added is not taken for one that has lost its offset', async () => {
  const job = 'a count after a repartition'
  const { run, send, pass, admin, messages, values } = await stageAfter(job)
  await pass(increasePartitions(admin, ['in'], 3))
  admin.invalidateTopic('in')
  await send('in', ['x'], { key: 'a', partition: 2 })
  await run(JOBS[job])
  expect([await values('out'), messages]).toEqual([['1', '1', '2'], []])
})
