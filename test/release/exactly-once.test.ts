// The offsets that samsa/streams committed in transactions. See write-exactly-once.ts.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import * as streams from 'samsa/streams'
import { describe, expect, test } from 'vitest'
import { run } from '../support/command-line.ts'
import { fullTest } from '../support/full-test.ts'
import { sampleAt } from '../support/sample-at.ts'
import { clickIn, OPTIONS, topologyOf } from './exactly-once-application.ts'
import { recordedPath, releasesWith } from './recorded.ts'
import { openStreamsData } from './resume-streams.ts'

const COMMITS = '__consumer_offsets-0/00000000000000000000.log'
/** Later releases commit with sequence 0. */
const WITH_SEQUENCE_MINUS_ONE = 'e33d545c'

fullTest.each(releasesWith('crashed-streams'))(
  'an application with default options counts the records of open transactions once (%s)',
  async (commit) => {
    const { warnings, resume, produce, read } = await openStreamsData(commit, 'crashed-streams')
    await produce('clicks', [clickIn(0), clickIn(1)])
    await resume(topologyOf(streams), { applicationId: OPTIONS.applicationId })
    const counts = ['user0=1', 'user0=2', 'user0=3', 'user0=4', 'user1=1', 'user1=2', 'user1=3']
    expect(await read('counts', 0, counts.length)).toEqual(counts)
    expect(warnings.filter((line) => !/^(Waiting|Resolved)/.test(line))).toEqual([])
  },
)

describe.each(sampleAt([0], releasesWith('exactly-once')))('%s', (commit) => {
  test('an application continues after its old commits, which stay unchanged and valid', async () => {
    const opened = await openStreamsData(commit, 'exactly-once')
    const { dataDir, broker, warnings, resume, produce, read } = opened
    const application = await resume(topologyOf(streams), OPTIONS)
    expect(warnings).toEqual([])
    await produce('clicks', [clickIn(0), clickIn(1)])
    const counts = await read('counts', 0, 5)
    expect(counts).toEqual(['user0=1', 'user0=2', 'user0=3', 'user1=1', 'user1=2'])
    await application.close()
    await broker.stop()

    const old = readFileSync(recordedPath(commit, `exactly-once/node1/${COMMITS}`))
    expect(readFileSync(path.join(dataDir, COMMITS)).subarray(0, old.length)).toEqual(old)
    const findings = await run(['log', 'verify', dataDir, '--deep', '--json'])
    const legacy = findings.match(/"legacy-offset-commit"/g) ?? []
    expect(legacy).toHaveLength(commit === WITH_SEQUENCE_MINUS_ONE ? 1 : 0)
  })

  test('the stored layout reveals a changed window', async () => {
    const { resume } = await openStreamsData(commit, 'exactly-once')
    await expect(resume(topologyOf(streams, 120_000), OPTIONS)).rejects.toThrow(
      /KSTREAM-AGGREGATE-STATE-STORE.*window/,
    )
  })
})
