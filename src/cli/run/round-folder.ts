// Collects the observations of the brokers that the user's tests start in their own processes with
// samsa/testing. testing/enclosing-round.ts is the other side.
import path from 'node:path'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { distinctFindings, distinctWarnings } from '../../telemetry/finding.ts'
import {
  type EnclosingRound,
  type Observations,
  OBSERVATIONS_FILE,
  ROUND_FORMAT,
  ROUND_VARIABLE,
  type RoundSetup,
} from '../../testing/setup/enclosing-round.ts'
import { MAX_EVENTS, MAX_SKIPS } from '../../testing/hazards/hazard-log.ts'
import type { HazardReport } from '../../testing/hazards/hazard.ts'
import { mergeOutput } from '../../testing/hazards/output/output-log.ts'
import { mergeTopicUses } from '../../testing/hazards/run/client-summary.ts'
import { unlessFileError } from '../../testing/runners/launch.ts'
import type { CommandContext } from '../shared/context.ts'

export class RoundFolder {
  /** The variables for the command. They replace those of an enclosing `samsa run`. */
  readonly variables: Readonly<Record<string, string | undefined>>
  readonly #context: CommandContext
  readonly #folder: { readonly path: string; remove(): void } | undefined

  constructor(context: CommandContext, setup: RoundSetup) {
    this.#context = context
    // Without a writable temporary directory, the command can still use the brokers of `samsa run`.
    this.#folder = unlessFileError(() => context.machine.temporary())
    const round: EnclosingRound | undefined = this.#folder && {
      format: ROUND_FORMAT,
      folder: this.#folder.path,
      ...setup,
    }
    this.variables = { [ROUND_VARIABLE]: round && JSON.stringify(round) }
  }

  /** Returns the latest observations of each fixture. */
  read(): Observations[] {
    const { fs } = this.#context
    const folder = this.#folder?.path
    if (folder === undefined) return []
    return (unlessFileError(() => fs.readdir(folder)) ?? []).flatMap((name) => {
      const bytes = unlessFileError(() => readFile(fs, path.join(folder, name, OBSERVATIONS_FILE)))
      return bytes === undefined ? [] : [JSON.parse(bytes.toString()) as Observations]
    })
  }

  remove(): void {
    // Ignore file errors, because a process that has outlived the command may still be writing
    // here.
    unlessFileError(() => this.#folder?.remove())
  }
}

export function mergeObservations(
  own: Observations,
  others: readonly Observations[],
): Observations {
  const all = [own, ...others]
  return {
    hazards: own.hazards.map((report, i) =>
      others.flatMap(({ hazards }) => hazards[i] ?? []).reduce(mergeReports, report),
    ),
    traffic: [...new Set(all.flatMap(({ traffic }) => traffic))],
    findings: distinctFindings(all.flatMap(({ findings }) => findings)),
    warnings: distinctWarnings(all.flatMap(({ warnings = [] }) => warnings)),
    output: mergeOutput(all.flatMap(({ output = [] }) => output)),
    topicUses: mergeTopicUses(all.flatMap(({ topicUses = [] }) => topicUses)),
    sends: all.flatMap(({ sends = [] }) => sends),
    received: all.reduce((sum, { received = 0 }) => sum + received, 0),
  }
}

function mergeReports(first: HazardReport, second: HazardReport): HazardReport {
  const fired = first.fired + second.fired
  const skips = new Map([...first.skipped, ...second.skipped].map((skip) => [skip.message, skip]))
  // Prefer the reason from a report with skipped clients. It is more useful than another broker's
  // report that it saw no traffic.
  const weight = (one: HazardReport): number =>
    one.fired > 0 ? 2 : Math.min(1, one.skipped.length)
  const { notTried } = weight(first) >= weight(second) ? first : second
  return {
    ...first,
    fired,
    events: [...first.events, ...second.events].slice(-MAX_EVENTS),
    skipped: [...skips.values()].slice(0, MAX_SKIPS),
    notTried: first.notTried === null || second.notTried === null ? null : notTried,
  }
}
