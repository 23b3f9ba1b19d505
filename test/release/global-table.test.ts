// A global table on disk whose keys are in two partitions. See write-prices.ts.
import * as streams from 'samsa/streams'
import { expect, test } from 'vitest'
import { topologyOf } from './prices-application.ts'
import { notesOf, releasesWith, scratchCopy } from './recorded.ts'
import { openStreamsData } from './resume-streams.ts'

const { string } = streams.Serdes

test.each(releasesWith('prices'))('an outdated row is repaired once (%s)', async (commit) => {
  expect(notesOf(commit, 'prices').rows).toEqual({ a: 'new', b: 'old' })
  const { resume, warnings } = await openStreamsData(commit, 'prices')
  const options = { applicationId: 'pricing', stateDir: scratchCopy(commit, 'prices-state') }
  for (const expectedReads of [4, 0]) {
    const application = await resume(topologyOf(streams), options)
    const rows = Object.fromEntries(application.getKeyValueStore('prices', string, string).all())
    const reads = application.recordCounts().find(({ topic }) => topic === 'prices')!.out
    expect([rows, reads]).toEqual([{ a: 'new', b: 'new' }, expectedReads])
    await application.close()
  }
  expect(warnings).toEqual([])
})
