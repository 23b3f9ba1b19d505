// Tests that retention by arrival uses the times that a release stored (write-arrivals.ts), and
// counts from the first start for a release that stored none.
import { expect, test } from 'vitest'
import { BrokerHarness, DATA } from '../support/broker-harness.ts'
import { offsetAt } from '../support/requests.ts'
import { copyInto } from './contents.ts'
import { notesOf, recordedPath, releasesWith } from './recorded.ts'

const EARLIEST = -2
const HOUR_MS = 3_600_000
const WEEK_MS = 7 * 24 * HOUR_MS

function open(directory: string, epoch: number): Promise<BrokerHarness> {
  return BrokerHarness.start({ epoch, prepare: (files) => copyInto(files, directory, DATA) })
}

test.each(releasesWith('arrivals'))(
  'a record of %s expires a week after it arrived',
  async (commit) => {
    const { to } = notesOf(commit, 'arrivals')
    const harness = await open(recordedPath(commit, 'arrivals/data'), to + WEEK_MS - HOUR_MS)
    const starts = [HOUR_MS / 2, HOUR_MS].map((ms) => {
      harness.advance(ms)
      return offsetAt(harness.link(), 'old', EARLIEST).offset
    })
    expect(starts).toEqual([0, 1])
  },
)

test('records without a stored arrival keep the time of their first start', async () => {
  const epoch = Date.UTC(2040, 0)
  const harness = await open(recordedPath('e3fb0cb1', 'seeded/data'), epoch)
  harness.advance(HOUR_MS)
  harness.crash()
  await harness.start()
  const [arrival] = harness.parts!.partitions.get('orders', 0)!.log.arrivals()
  expect(arrival!.lastMs - epoch).toSatisfy((ms: number) => ms >= 0 && ms < HOUR_MS)
})
