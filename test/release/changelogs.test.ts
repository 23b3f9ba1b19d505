// An application continues from its changelogs. write-streams.ts lists the records that it had
// processed.
import * as streams from 'samsa/streams'
import { expect } from 'vitest'
import { sampledTest } from '../support/full-test.ts'
import { notesOf, releasesWith } from './recorded.ts'
import { openStreamsData } from './resume-streams.ts'
import { topologyOf } from './shop-application.ts'

/** The number of records that the release wrote to `out`. */
const OLD_RESULTS = 6

sampledTest(14).each(releasesWith('changelogs'))(
  'counts, windows, sessions, joins and foreign-key joins keep their state (%s)',
  async (commit) => {
    const { start } = notesOf(commit, 'changelogs')
    const { resume, produce, read } = await openStreamsData(commit, 'changelogs')
    for (const [topic, key, value, ms] of [
      ['customers', 'a', 'Anne', 3],
      ['customers', 'b', 'Bob', 3],
      ['orders', '3', 'a3', 4],
      ['clicks', 'ann', 'pay', 3],
      ['clicks', 'bob', 'home', 200_000],
      ['payments', 'paid', 'card', 3],
      ['shipments', 'later', 'desk', 200_000],
    ] as const) {
      await produce(topic, [{ key, value, timestamp: String(start + ms) }])
    }
    const application = await resume(topologyOf(streams), { applicationId: 'shop' })

    const windowed = (key: string, from: number, to: number) =>
      JSON.stringify({ key, window: { start: start + from, end: start + to } })
    const expected = [
      'foreign-key "1" "a1/Anne"',
      'foreign-key "2" "b2/Bob"',
      'foreign-key "3" "a3/Anne"',
      'count "ann" 3',
      'count "bob" 1',
      `window ${windowed('ann', 0, 60_000)} 3`,
      `session ${windowed('ann', 1, 2)} null`,
      `session ${windowed('ann', 1, 3)} 3`,
      `session ${windowed('bob', 200_000, 200_000)} 1`,
      'join "paid" "book/card"',
      'join "unpaid" "lamp/null"',
    ]
    const results = await read('out', OLD_RESULTS, expected.length, '%k %s')
    expect([results, application.state]).toEqual([expected.toSorted(), 'RUNNING'])
  },
)
