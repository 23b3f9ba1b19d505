// Tests which log the cleaner picks, and that it leaves no work behind when it stops.
import { expect, onTestFinished, test, vi } from 'vitest'
import { Cleaner } from '../../../storage/cleaner/cleaner.ts'
import { Deadlines } from '../../../base/deadlines.ts'
import { seededRandom } from '../../../base/random.ts'
import { LogCleaner } from '../../../src/broker/partition/log-cleaner.ts'
import { CleanerKit, codecs } from '../../storage/cleaner/cleaner-kit.ts'
import { LogKit } from '../../storage/log/log-kit.ts'
import { partitionOn, SETTINGS } from './partition-kit.ts'

/** A cleaner with one dirty log, followed by enough others to make a search take two ticks. */
function cleaning(maxBytesPerSecond = Infinity) {
  const kit = new CleanerKit()
  const { clock } = kit
  kit.put([
    ['k', 'old'],
    ['k', 'new'],
  ])
  kit.sealAll()
  const dirty = partitionOn(kit.log, { settings: { ...SETTINGS, compacted: true } })
  const opened = [dirty, ...Array(150).fill(partitionOn(new LogKit().log))]
  const limits = { mapBytes: 2400, mapLoadFactor: 0.9, bufferBytes: 512, maxDecompressedBytes: 512 }
  const notes: string[] = []
  const hooks = { onSecondTick: (): void => undefined }
  const cleaner = new LogCleaner({
    clock,
    deadlines: new Deadlines(clock),
    random: seededRandom(1),
    codecs,
    partitions: {
      opened: () => opened,
      futureOf: () => undefined,
      directories: { writeLater: () => undefined },
    } as never,
    settings: () => ({ enabled: true, backoffMs: 100, maxBytesPerSecond, limits }),
    retain: () => clock.endOfTurn(hooks.onSecondTick),
    note: (_, line) => notes.push(line),
    touched: () => undefined,
  })
  return { clock, cleaner, dirty, notes, hooks }
}

test('a search that takes several ticks finds the dirty log', () => {
  const { clock, cleaner, notes } = cleaning()
  cleaner.start()
  clock.advance(100)
  expect(notes).toEqual([expect.stringContaining('1 of 2 records removed;')])
})

test.each([
  ['the partition is deleted', ({ dirty }) => dirty.markDeleted()],
  ['the log is closed', ({ dirty }) => dirty.log.close()],
  [
    'the log is no longer due',
    ({ dirty }) => {
      const compaction = { ...SETTINGS.compaction, minCleanableDirtyRatio: 1 }
      dirty.settings = { ...dirty.settings, compaction }
    },
  ],
  ['the cleaner stops', ({ cleaner }) => cleaner.stop()],
])('nothing is compacted if %s during the search', (_, interrupt) => {
  const fixture = cleaning()
  fixture.hooks.onSecondTick = () => interrupt(fixture)
  fixture.cleaner.start()
  fixture.clock.advance(100)
  expect(fixture.notes).toEqual([])
})

test('stopping cancels a throttled compaction and its timer', () => {
  const { clock, cleaner, dirty } = cleaning(1)
  const results: string[] = []
  cleaner.compact([dirty], (result) => results.push(String(result)))
  clock.advance(100)
  cleaner.stop()
  clock.advance(1000)
  expect([results, clock.nextAlarm()]).toEqual([[expect.stringContaining('cancelled')], undefined])
})

test('continues a compaction that takes several slices', () => {
  const { clock, cleaner, notes } = cleaning()
  const step = vi.spyOn(Cleaner.prototype, 'step')
  onTestFinished(() => step.mockRestore())
  for (let i = 0; i < 2500; i++) step.mockReturnValueOnce('more')
  cleaner.start()
  clock.advance(200)
  expect(notes).toEqual([expect.stringContaining('1 of 2 records removed;')])
})
