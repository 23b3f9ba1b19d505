// Scales the limits of a copy's topics down, so that days of growth take minutes.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

const SAMPLE_MS = 5000
const SAMPLES = 36
/** For one minute. Without limits, either example grows by more than 3 MB. */
const MAX_GROWTH_BYTES = 750_000
/** These topics keep their history, or are written once. */
const UNLIMITED = /^(ledger|trips|alert-history|places|__cluster_metadata)-\d+$/

export function scaleLimitsDown(copy: string): void {
  const edit = (name: string, ...edits: [RegExp, string][]) => {
    const file = path.join(copy, name)
    for (const [place, text] of edits) {
      const source = readFileSync(file, 'utf8')
      assert.match(source, place)
      writeFileSync(file, source.replace(place, text))
    }
  }
  // segment.bytes cannot be less than 1 MB, so the segments roll by time instead.
  edit(
    'lib/topic-limits.ts',
    [/'segment\.bytes': 4 \* 2 \*\* 20/, `'segment.ms': 1000`],
    [/'segment\.bytes': 2 \*\* 20/, `'segment.ms': 1000`],
    [/600_000/, '2000'],
    [/8 \* 2 \*\* 20/, '2 ** 16'],
  )
  // The first check waits until the services have read the history that a first run starts with.
  const timers = {
    'initial.task.delay': 50_000,
    'retention.check.interval': 1000,
    'cleaner.backoff': 1000,
  }
  const options = Object.entries(timers).map(([timer, ms]) => `'--set=log.${timer}.ms=${ms}'`)
  edit('lib/workspace.ts', [/'start', KEEP_OFFSETS/, `'start', ${options.join()}, KEEP_OFFSETS`])
}

/** Watches a running copy for three minutes, and returns the size at which it has levelled off. */
export async function measureLevel(copy: string): Promise<number> {
  const sizes: number[] = []
  for (let i = 0; i < SAMPLES; i++) {
    await sleep(SAMPLE_MS)
    sizes.push(sizeOf(path.join(copy, 'data/kafka')))
  }
  // The size rises and falls with each cleanup, and a busy machine delays those.
  const [middle, last] = [sizes.slice(12, 24), sizes.slice(24)].map((part) => Math.min(...part))
  assert.ok(last! - middle! < MAX_GROWTH_BYTES, `The topics grow: ${sizes.join(' ')}`)
  return last!
}

function sizeOf(folder: string): number {
  const partitions = readdirSync(folder, { withFileTypes: true }).filter(
    (entry) => entry.isDirectory() && !UNLIMITED.test(entry.name),
  )
  return partitions
    .flatMap(({ name }) => readdirSync(path.join(folder, name)).map((file) => [name, file]))
    .filter(([, file]) => file!.endsWith('.log'))
    .map((names) => statSync(path.join(folder, ...names), { throwIfNoEntry: false })?.size ?? 0)
    .reduce((sum, size) => sum + size, 0)
}
