// The stream times in the offset metadata of samsa/streams. See write-stream-times.ts.
import * as streams from 'samsa/streams'
import { expect, test } from 'vitest'
import { releasesWith } from './recorded.ts'
import { openStreamsData } from './resume-streams.ts'
import { TIMES, topologyOf } from './times-application.ts'

test.each(releasesWith('times'))(
  'an application continues from an old and from a future stream time (%s)',
  async (commit) => {
    const { resume, produce, read, warnings } = await openStreamsData(commit, 'times')
    const messages = [0, 1].map((partition) => {
      return { partition, key: `user${partition}`, value: 'cart', timestamp: String(TIMES[0] + 1) }
    })
    await produce('clicks', messages)
    await resume(topologyOf(streams), { applicationId: 'counter' })
    expect(await read('counts', 2, 1)).toEqual(['2'])
    // Only the metadata says which record has moved the stream time of partition 1.
    await expect
      .poll(() => warnings.join('\n'), { timeout: 100_000 })
      .toMatch(/clicks-1 has the timestamp 2200/)
  },
)
