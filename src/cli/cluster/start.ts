// Starts a local cluster: validates its plan, locks its directory, writes the files that the nodes
// read, and then runs the launcher.
import type { DirectoryLock } from '../../../storage/fs/fs.ts'
import { claimDataDirectory, directoryFailure } from '../../config/data-directory.ts'
import { isWildcard } from '../../config/listeners.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { notice } from '../shared/notice.ts'
import type { CommandContext } from '../shared/context.ts'
import { withProgramName } from '../shared/hints.ts'
import { likeLine } from '../shared/like-option.ts'
import { runningApache } from './apache-process.ts'
import { sendCommand } from './control.ts'
import { Launcher, type LaunchOptions } from './launcher.ts'
import {
  apacheSettingsFile,
  changedKeys,
  checkPlan,
  type ClusterPlan,
  configOf,
  GENERATED_SETTINGS,
  hasOtherSettings,
  hostOf,
  settingsFile,
  nodeIds,
  exposureWarning,
  planFor,
  planOfNode,
  readPlan,
  writePlan,
  likeOf,
} from './plan.ts'
import { stopOrphanedNodes } from './pid-files.ts'
import { rejectIfRetired } from './retirement.ts'
import { keepUserFiles } from '../shared/user-files.ts'
import { rejectEdits } from './edited-files.ts'

export async function launch(context: CommandContext, options: LaunchOptions): Promise<number> {
  const { directory } = options
  await rejectIfRunning(directory)
  const stopSignal = context.stopSignal()
  context.limitLog({ hasResults: true })
  let lock: DirectoryLock | undefined
  try {
    const checked = await preparePlan(context, options)
    // Without the lock, simultaneous launchers would replace each other's plan and control socket.
    // A broker's directory is locked while its files move.
    if (checked.growing !== 'files') {
      lock = await claimDataDirectory(context.fs, directory, (text) => context.error(notice(text)))
      await rejectIfRunning(directory)
    }
    const plan = await writeFiles(context, directory, checked)
    // This creates the control socket before it returns, and the socket then excludes others.
    return new Launcher(context, options, plan).run(stopSignal)
  } catch (error) {
    throw directoryFailure(directory, error)
  } finally {
    lock?.release()
  }
}

async function rejectIfRunning(directory: string): Promise<void> {
  if ((await sendCommand(directory, { name: 'status' })) === undefined) return
  throw new StartFailure(
    `The cluster in ${directory} is already running. Run 'samsa cluster status' to see it.`,
    EXIT_FAILURE,
  )
}

/** Returns the validated plan. Rejects with StartFailure. */
async function preparePlan(context: CommandContext, options: LaunchOptions): Promise<ClusterPlan> {
  const { fs, random, program } = context
  const { directory, json } = options
  rejectIfRetired(fs, directory)
  const alone = planOfNode(fs, directory)
  const before = readPlan(fs, directory)
  let plan = planFor(before, options, random)
  if (before === undefined && alone !== undefined) {
    const { withSecureListener } = await import('./secure-listener.ts')
    plan = withSecureListener(fs, directory, { ...plan, ...alone })
  }
  if (before?.joined !== undefined && plan.port !== before.port)
    (await import('./new-settings.ts')).checkVoterPort(context, directory, before, plan.port)
  const changed = changedKeys(options)
  if (before !== undefined) rejectEdits(fs, directory, [before, plan], changed)
  const warnings = [...checkPlan(plan, directory), ...warningsOf(plan, options)]
  // A hand-over, which sets `whenReady`, has already checked the changed settings.
  const isChanged = before === undefined ? alone !== undefined : changed.size > 0
  if (isChanged && options.whenReady === undefined) {
    const { checkChangedStart } = await import('./new-settings.ts')
    warnings.push(...checkChangedStart(context, directory, before, plan))
  }
  for (const warning of warnings) {
    context.error(`samsa: ${withProgramName(warning, program)}\n`)
  }
  for (const id of nodeIds(plan).filter((each) => hasOtherSettings(fs, directory, plan, each))) {
    const found = runningApache(directory, id)
    if (found?.isByHand !== true) continue
    throw usageFailure(
      `Cannot change the settings of node ${id}, because it is running as an Apache Kafka ` +
        `process that was started manually (pid ${found.pid}). Stop that process first.`,
    )
  }
  const count = plan.nodes === 1 ? '1 node' : `${plan.nodes} nodes`
  if (!json) context.log(`Starting ${count} in ${directory} ...\n${likeLine(likeOf(plan))}`)
  return plan
}

/** Writes the files that the nodes read, and returns the plan that they describe. */
async function writeFiles(
  context: CommandContext,
  directory: string,
  checked: ClusterPlan,
): Promise<ClusterPlan> {
  const { fs } = context
  let plan = checked
  await stopOrphanedNodes(context, directory, nodeIds(plan))
  const files = nodeIds(plan).map((id) => settingsFile(directory, id))
  keepUserFiles(context, files, GENERATED_SETTINGS)
  if (plan.growing === 'files') {
    const { moveIntoNode } = await import('./grow.ts')
    await moveIntoNode(fs, directory, plan, () => writePlan(fs, directory, plan))
    const { growing: _growing, ...moved } = plan
    plan = plan.voters === 1 ? moved : { ...moved, growing: 'topics' }
  }
  writePlan(fs, directory, plan, { rewritesAll: true })
  return plan
}

function warningsOf(plan: ClusterPlan, options: LaunchOptions): string[] {
  const { directory } = options
  const unreached = (changedKeys(options).size > 0 ? Object.keys(plan.apache ?? {}) : []).map(
    (id) =>
      `--set does not apply to node ${id}, because Apache Kafka runs it. Edit ` +
      `${apacheSettingsFile(directory, Number(id))} instead.`,
  )
  const open = exposureWarning(plan, directory, hostOf(plan, plan.first))
  const exposed = nodeIds(plan).flatMap((id) =>
    configOf(plan, directory, id)
      .listeners.filter(({ host }) => isWildcard(host))
      .map((one) => `Node ${id} listens on all interfaces at port ${one.port} (${one.protocol}).`),
  )
  return [...unreached, ...exposed, ...(open === undefined ? [] : [open])]
}
