// The stateful random comparison. Models of producers and group members send long random sequences
// of requests to both brokers, which restart in the middle of each sequence. A difference that no
// mask covers fails the run, and is shrunk to the steps that cause it.
import { plural } from '../../../../base/number-text.ts'
import type { Pair } from '../pair.ts'
import { print } from '../report.ts'
import { compaction } from './compaction.ts'
import { groups } from './groups.ts'
import type { Playback } from './playback.ts'
import { printDivergence, Totals, writeTranscript } from './report.ts'
import { drawSequence, type Family, RESTART, type Sequence, type Step } from './sequence.ts'
import { shrink, type TestAll } from './shrink.ts'
import { transactions } from './transactions.ts'
import { uniform } from './uniform.ts'
import { Waves } from './waves.ts'

/** The families take turns in this order, so a repeated family gets more sequences. */
export const families = [transactions, groups, compaction, transactions, groups, uniform]

export interface StatefulOptions {
  readonly families: readonly Family[]
  /** The seed of the first sequence. Each further sequence has the next one. */
  readonly seed: number
  /** The minimum number of steps to compare. */
  readonly steps: number
  /** The time for shrinking all differences. */
  readonly shrinkMs: number
  readonly restarts: boolean
}

const MAX_WAVE_STEPS = 36_000
/** Masks end some sequences early. Drawing extra steps usually saves a wave and its restart. */
const SURPLUS = 1.1
const PROGRESS_INTERVAL_MS = 30_000

/** Runs the comparison, prints its report and stops the pair. Returns false if it found a difference. */
export async function compareStateful(pair: Pair, options: StatefulOptions): Promise<boolean> {
  const enabled = options.families.filter(
    ({ feature }) => feature === undefined || (pair.levels.get(feature) ?? 0) > 0,
  )
  let isEqual = false
  try {
    if (enabled.length === 0) throw new Error('The release supports none of the chosen families')
    const waves = new Waves(pair)
    const totals = new Totals()
    const failed = await search(waves, totals, { ...options, families: enabled })
    const { restarts } = waves
    const deadline = performance.now() + options.shrinkMs
    for (const playback of shortestOfEach(failed)) {
      printDivergence(await shrunk(playback, waves, () => performance.now() < deadline))
    }
    totals.print()
    print(
      `\n${totals.steps} stateful steps and ${plural(restarts, 'restart')} compared: ` +
        `${plural(failed.length, 'difference')}; seeds ${options.seed} to ${options.seed + totals.sequences - 1}`,
    )
    isEqual = failed.length === 0
    return isEqual
  } finally {
    if (!isEqual) print(`The log of the broker under test is ${pair.logFile}`)
    await pair.stop({ keep: !isEqual })
  }
}

/** Plays waves until enough steps are compared or a wave has differences, which it returns. */
async function search(waves: Waves, totals: Totals, options: StatefulOptions): Promise<Playback[]> {
  const reported = new Set<Playback>()
  const progress = setInterval(() => {
    const steps = waves.playing.reduce((sum, one) => sum + one.playedSteps, totals.steps)
    for (const one of waves.playing) {
      if (one.divergence === undefined || reported.has(one)) continue
      reported.add(one)
      process.stderr.write(`stateful: ${one.divergence.signature} (${writeTranscript(one)})\n`)
    }
    process.stderr.write(
      `stateful: ${steps} of ${options.steps} steps, ${plural(reported.size, 'difference')}\n`,
    )
  }, PROGRESS_INTERVAL_MS)
  try {
    while (totals.steps < options.steps) {
      const played = await waves.play(drawWave(totals, options))
      for (const playback of played) totals.add(playback)
      const failed = played.filter(({ divergence }) => divergence !== undefined)
      if (failed.length > 0) return failed
    }
    return []
  } finally {
    clearInterval(progress)
  }
}

function drawWave(totals: Totals, options: StatefulOptions): Sequence[] {
  const wave: Sequence[] = []
  let missing = Math.min(MAX_WAVE_STEPS, (options.steps - totals.steps) * SURPLUS)
  for (let seed = options.seed + totals.sequences; missing > 0; seed++) {
    const family = options.families[seed % options.families.length]!
    wave.push(drawSequence(family, seed, options.restarts))
    missing -= family.length
  }
  return wave
}

/** Returns the sequence with the fewest steps for each distinct difference. */
function shortestOfEach(failed: readonly Playback[]): Playback[] {
  const longestFirst = failed.toSorted((a, b) => b.playedSteps - a.playedSteps)
  return [...new Map(longestFirst.map((one) => [one.divergence?.signature, one])).values()]
}

async function shrunk(failed: Playback, waves: Waves, hasTime: () => boolean): Promise<Playback> {
  if (!hasTime()) return failed
  const signature = failed.divergence?.signature
  process.stderr.write(`stateful: shrinking ${failed.playedSteps} steps for ${signature}\n`)
  const stepsOf = ({ sequence, playedSteps }: Playback) => sequence.steps.slice(0, playedSteps)
  let best = failed
  const testAll: TestAll<Step> = async (candidates) => {
    const played = await waves.play(candidates.map((steps) => ({ ...failed.sequence, steps })))
    return played.map((playback) => {
      if (playback.divergence?.signature !== signature) return undefined
      if (playback.playedSteps < best.playedSteps) best = playback
      return stepsOf(playback)
    })
  }
  // All later rounds are much quicker if the difference does not need the restart.
  await testAll([stepsOf(failed).filter(({ kind }) => kind !== RESTART)])
  await shrink(stepsOf(best), testAll, hasTime)
  return best
}
