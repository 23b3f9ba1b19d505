// The ExactDecimal values that Serdes.json has written to a changelog. See write-decimals.ts.
import * as streams from 'samsa/streams'
import { expect, test } from 'vitest'
import { topologyOf } from './decimals-application.ts'
import { releasesWith } from './recorded.ts'
import { openStreamsData } from './resume-streams.ts'

test.each(releasesWith('decimals'))('stored decimals keep their digits (%s)', async (commit) => {
  const { resume, produce, read, warnings } = await openStreamsData(commit, 'decimals')
  await resume(topologyOf(streams), { applicationId: 'ledger' })
  await produce('amounts', [{ key: 'a', value: '2' }])
  expect(await read('out', 3, 1)).toEqual(['1.234567890123456789 0.5 1.234567890123456789e-7 2'])
  expect(warnings).toEqual([])
})
