// Checks the settings of a start or a hand-over against the directory, before anything in it is
// changed. The nodes must be able to open their listeners, and must not delete records
// unexpectedly.
import { checkListeners } from '../../broker/listeners/listener-security.ts'
import { layersOnDisk, storedLayers } from '../../broker/lifecycle/stored-layers.ts'
import { inspectDirectory } from '../../broker/lifecycle/inspect-directory.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import type { CommandContext } from '../shared/context.ts'
import { addOnCommands } from './add-ons.ts'
import { formerFindings, formerRetentionFindings } from './former-settings.ts'
import { type PreflightFinding, obstacle } from './hand-over/findings.ts'
import { checkPlan, type ClusterPlan, configOf, keyOf, nodeIds, readPlan } from './plan.ts'
import { RETENTION_KEYS, retentionFindings } from './retention-check.ts'
import { formerPort } from './secure-listener.ts'

type Machine = Pick<CommandContext, 'fs' | 'clock' | 'random'>

/**
 * Checks a `samsa cluster start` that has new settings or converts a single broker (`before` is
 * then undefined). Returns warnings. Throws StartFailure if the nodes would not start, would lose
 * records to the default retention, or would admit clients that the broker rejected.
 */
export function checkChangedStart(
  context: CommandContext,
  directory: string,
  before: ClusterPlan | undefined,
  plan: ClusterPlan,
): string[] {
  rejectIfUnsafe(startFindings(context, directory, plan))
  const findings =
    before === undefined
      ? [
          ...formerRetentionFindings(context, directory, plan),
          ...formerFindings(context, directory, plan),
        ]
      : retentionChangeFindings(context, directory, before, plan)
  rejectIfUnsafe(findings)
  const warnings = findings.filter(({ kind }) => kind !== 'note').map(({ text }) => text)
  if (before !== undefined) return warnings
  // For a cluster with one node, the launcher already prints the add-on commands at every start.
  return plan.nodes === 1
    ? warnings
    : [...warnings, addOnCommands(plan, directory, context.commandConfig)]
}

function rejectIfUnsafe(findings: readonly PreflightFinding[]): void {
  const fatal = findings.filter(({ kind, exposes }) => kind === 'obstacle' || exposes === true)
  if (fatal.length > 0) throw usageFailure(fatal.map(({ text }) => text).join('\n'))
}

/**
 * Rejects a new port for a cluster with added voters. It compares with the port that last worked,
 * because earlier releases saved the port of a failed start in cluster.json.
 */
export function checkVoterPort(
  { fs }: Machine,
  directory: string,
  plan: ClusterPlan,
  port: number,
): void {
  const { metadataDirectory } = configOf(plan, directory, plan.first)
  const found = inspectDirectory(fs, metadataDirectory, undefined, { isObserver: true })
  const former = formerPort(found, plan.first, 'PLAINTEXT') ?? port
  if (port === former) return
  throw usageFailure(
    "Cannot change the port, because a voter was added, and the voters' addresses are stored " +
      `in the metadata log. Start the cluster with --port ${former}.`,
  )
}

/** Returns an obstacle if a node would reject the settings of `plan` at its start. */
export function startFindings(
  machine: Machine,
  directory: string,
  plan: ClusterPlan,
): PreflightFinding[] {
  try {
    checkPlan(plan, directory)
    const config = configOf(plan, directory, plan.first)
    // Once cluster.json exists, the files of the single broker may have moved already.
    const layers =
      plan.growing === 'files' && readPlan(machine.fs, directory) === undefined
        ? storedLayers(config, inspectDirectory(machine.fs, directory, undefined))
        : layersOnDisk(machine.fs, config)
    checkListeners(machine, layers)
    return []
  } catch (error) {
    if (!(error instanceof StartFailure)) throw error
    return [obstacle(`The node would not start with these settings. ${error.message}`)]
  }
}

/** Reports the records that a cluster would lose to new retention settings. Throws StartFailure. */
export function retentionChangeFindings(
  machine: Machine,
  directory: string,
  before: ClusterPlan,
  after: ClusterPlan,
): PreflightFinding[] {
  const retentionOf = ({ set }: ClusterPlan): string =>
    set
      .filter((setting) => RETENTION_KEYS.has(keyOf(setting)))
      .toSorted()
      .join('\n')
  if (retentionOf(before) === retentionOf(after)) return []
  const nodes = nodeIds(after).map((id) => {
    const config = configOf(after, directory, id)
    const { metadataDirectory, logDirectories } = config
    return { config, metadataDirectory, logDirectories }
  })
  return retentionFindings(machine, nodes)
}
