// Runs one scenario against two clusters concurrently and compares the two transcripts.
import { mismatches, type Json } from './normalise.ts'
import type { Door } from './raw-client.ts'
import { Trial, type Entry, type Scenario, type TrialOptions } from './trial.ts'

export interface Side {
  readonly name: string
  readonly door: (user?: string) => Door
}

export interface Finding {
  readonly scenario: string
  readonly label: string
  readonly by: string
  readonly api: string
  readonly version: number
  readonly path: string
  readonly left: Json | undefined
  readonly right: Json | undefined
  readonly request: unknown
  /** Position in the transcript. */
  readonly step: number
}

export interface Played {
  readonly scenario: string
  /** The API name and version of each compared response, such as "Fetch 12". */
  readonly covered: ReadonlySet<string>
  /** The transcript of the reference broker (Apache Kafka). */
  readonly entries: readonly Entry[]
  readonly findings: readonly Finding[]
  /** The reference broker's responses that Samsa's codec does not re-encode byte for byte. */
  readonly unfaithful: readonly string[]
  readonly ms: number
}

export async function play(
  scenario: Scenario,
  sides: readonly [Side, Side],
  options: Pick<TrialOptions, 'shared' | 'levels' | 'run'>,
): Promise<Played> {
  const started = performance.now()
  const trials = sides.map(({ door }) => new Trial({ scenario: scenario.name, door, ...options }))
  const ends = await Promise.all(trials.map((trial) => runTrial(scenario, trial)))
  const [left, right] = trials as [Trial, Trial]
  const findings = compareTranscripts(scenario.name, left.entries, right.entries)
  for (const [i, end] of ends.entries()) {
    if (end === undefined) continue
    const name = sides[i]?.name ?? ''
    findings.push(finding(scenario.name, `stopped on ${name}`, end, left.entries.length))
  }
  return {
    scenario: scenario.name,
    covered: new Set(left.entries.filter((e) => e.api !== '').map((e) => `${e.api} ${e.version}`)),
    entries: left.entries,
    findings,
    unfaithful: left.unfaithful,
    ms: performance.now() - started,
  }
}

async function runTrial(scenario: Scenario, trial: Trial): Promise<string | undefined> {
  try {
    await scenario.run(trial)
    return undefined
  } catch (error) {
    return error instanceof Error ? (error.stack ?? error.message) : String(error)
  } finally {
    trial.close()
  }
}

function finding(scenario: string, label: string, why: string, step: number): Finding {
  const nothing = { by: '', api: '', version: -1, request: undefined, left: undefined }
  return { scenario, label, path: 'scenario', right: why, step, ...nothing }
}

function compareTranscripts(
  scenario: string,
  left: readonly Entry[],
  right: readonly Entry[],
): Finding[] {
  const found: Finding[] = []
  for (const [step, a] of left.entries()) {
    const b = right[step]
    if (b === undefined) break
    if (a.api !== b.api || a.version !== b.version || a.label !== b.label) {
      const names = `${a.api} ${a.version} ${a.label} / ${b.api} ${b.version} ${b.label}`
      found.push(finding(scenario, 'the transcripts part', names, step))
      return found
    }
    for (const mismatch of mismatches(a.result, b.result)) {
      const { label, by, api, version, request } = a
      found.push({ scenario, label, by, api, version, request, step, ...mismatch })
    }
  }
  if (left.length !== right.length) {
    const lengths = `${left.length} answers against ${right.length}`
    found.push(
      finding(scenario, 'the transcripts part', lengths, Math.min(left.length, right.length)),
    )
  }
  return found
}
