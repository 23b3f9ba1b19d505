// Hazards for a whole run of `samsa run --chaos`. They apply to every cluster of the run, and fire
// again after each reset. Tests can neither list nor remove them.
import type { OutputLog } from '../output/output-log.ts'
import { ClientSummary } from './client-summary.ts'
import { MissingTopics } from './missing-topics.ts'
import type { TrafficSummary } from './traffic-summary.ts'
import { HazardLog } from '../hazard-log.ts'
import type { HazardReport, HazardRule } from '../hazard.ts'
import { RoundWarnings } from './round-warnings.ts'
import type { SendPlan } from '../sends/send-plan.ts'
import type { TestStarts } from '../test-starts.ts'

/**
 * The key is a symbol, so that the option survives `{ ...options }` but cannot be set through the
 * control port.
 */
const OPTION = Symbol('standing hazards')

export class StandingHazards {
  /** The logs to which the clusters write, in the order of the rules. */
  readonly logs: readonly HazardLog[]
  /** Observes the clients of all clusters, to tell which hazards could fire in a later round. */
  readonly traffic: TrafficSummary | undefined
  /** Counts the records that clients write, so that rounds can be compared. */
  readonly output: OutputLog | undefined
  /** Stays empty without `output`. */
  readonly clients = new ClientSummary()
  /** Present if probes log the tests of the run. */
  tests: TestStarts | undefined
  /** Present if the run includes 'failed-send'. */
  sends: SendPlan | undefined
  readonly warnings = new RoundWarnings()
  readonly missingTopics = new MissingTopics()
  /** Present with `samsa run --trace`: the folder to which the clusters write their traces. */
  readonly traceFolder: string | undefined
  /** Called if a test's own process exits while its fixture is running. */
  onExit: (() => void) | undefined

  /** Throws StartFailure if a rule is invalid. */
  constructor(
    rules: readonly HazardRule[],
    traffic?: TrafficSummary,
    output?: OutputLog,
    traceFolder?: string,
  ) {
    this.traceFolder = traceFolder
    this.output = output
    this.traffic = traffic
    this.logs = rules.map(({ kind, ...options }) => new HazardLog(kind, options))
  }

  /** Returns what each rule has done on all clusters so far. It also works after they stop. */
  reports(): HazardReport[] {
    return this.logs.map((log) => log.report())
  }
}

/** Returns options for `createKafka`, `createKafkaOn` and `Clusters` that install the hazards. */
export function withStandingHazards<Options extends object>(
  options: Options,
  hazards: StandingHazards,
): Options {
  return { ...options, [OPTION]: hazards }
}

export function standingHazardsIn(options: object): StandingHazards | undefined {
  return (options as { readonly [OPTION]?: StandingHazards })[OPTION]
}
