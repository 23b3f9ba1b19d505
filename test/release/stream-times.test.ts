// The stream times in the offset metadata of samsa/streams. See write-stream-times.ts.
import * as streams from 'samsa/streams'
import { expect, test } from 'vitest'
import { sampledTest } from '../support/full-test.ts'
import { releasesWith } from './recorded.ts'
import { openStreamsData } from './resume-streams.ts'
import { TIMES, topologyOf } from './times-application.ts'

/** From 0.11.0 on, a future timestamp moves the stream time only when the clock reaches it. */
const DEFERRING = ['14658330']

/** Sends each partition a record from the window of the old time. */
async function resumed(commit) {
  const data = await openStreamsData(commit, 'times')
  const messages = [0, 1].map((partition) => {
    return { partition, key: `user${partition}`, value: 'cart', timestamp: String(TIMES[0] + 1) }
  })
  await data.produce('clicks', messages)
  await data.resume(topologyOf(streams), { applicationId: 'counter' })
  return data
}

sampledTest(3).each(releasesWith('times').filter((commit) => !DEFERRING.includes(commit)))(
  'an application continues from an old and from a future stream time (%s)',
  async (commit) => {
    const { read, warnings } = await resumed(commit)
    expect(await read('counts', 2, 1)).toEqual(['2'])
    // Only the metadata says which record has moved the stream time of partition 1.
    await expect
      .poll(() => warnings.join('\n'), { timeout: 100_000 })
      .toMatch(/clicks-1 has the timestamp 2200/)
  },
)

test.each(DEFERRING)('a deferred future time makes no record late (%s)', async (commit) => {
  const { read } = await resumed(commit)
  expect(await read('counts', 2, 2, '%k %s')).toEqual(['user0 2', 'user1 1'])
})
