// `samsa cluster hand-over` turns its options into a goal and has a launcher carry it out. If no
// launcher is running in another terminal, this process becomes the launcher.
import { removeFile } from '../../../../storage/fs/whole-file.ts'
import { inspectDirectory } from '../../../broker/lifecycle/inspect-directory.ts'
import { directoryFailure } from '../../../config/data-directory.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../../base/start-failure.ts'
import { wrapText } from '../../shared/arguments.ts'
import type { CommandContext } from '../../shared/context.ts'
import { withProgramName, shellWord } from '../../shared/hints.ts'
import { addOnCommands } from '../add-ons.ts'
import { runningApache } from '../apache-process.ts'
import { type Command, sendCommand } from '../control.ts'
import { formerFindings, formerRetentionFindings } from '../former-settings.ts'
import { type LauncherStatus, type LaunchOptions, executeCommand } from '../launcher.ts'
import { launch } from '../start.ts'
import { retentionChangeFindings, startFindings } from '../new-settings.ts'
import { rejectEdits } from '../edited-files.ts'
import {
  changedKeys,
  apacheScript,
  type ClusterPlan,
  configOf,
  hostIn,
  isHandedOver,
  nodeIds,
  planFor,
  planOfNode,
  readPlan,
  withDataDirOption,
  withProgram,
  writePlan,
} from '../plan.ts'
import { rejectIfRetired } from '../retirement.ts'
import { withSecureListener } from '../secure-listener.ts'
import { installationIn } from './apache-folder.ts'
import { unverifiedClaims } from '../../../config/kafka-problems.ts'
import { type PreflightFinding, obstacle, risk } from './findings.ts'
import { type Goal, settingsForApache, toApache, toHost, toSamsa } from './goals.ts'
import { reportNodesLeft, untilInterrupted } from './interruption.ts'
import { serversOf, stepsText } from './move-files.ts'
import { machinesIn, moveFindings, moveOf, newNodesOn, writeMove } from './move-plan.ts'
import { clusterFindings, remainingNodes, roll, type HandOverContext, statusOf } from './rolling.ts'
import { nodesNamed, surveyOf } from './survey.ts'
import { localTools } from './tools.ts'

export interface HandOverOptions {
  readonly to: string | undefined
  readonly back: boolean
  readonly host: string | undefined
  readonly plan: string | undefined
  readonly force: boolean
  readonly 'dry-run': boolean
  readonly 'command-config': string | undefined
}

/** The state of one invocation of the command. */
interface Run {
  readonly context: CommandContext
  readonly options: HandOverOptions
  /** The options to use if this process has to become the launcher. */
  readonly launching: LaunchOptions
  readonly on: HandOverContext
  /** The IDs of the nodes to move. An empty list means all nodes. */
  readonly chosen: readonly number[]
}

export async function handOver(
  context: CommandContext,
  options: HandOverOptions,
  launching: LaunchOptions,
  chosen: readonly number[],
): Promise<number> {
  const { to, back, host, plan: machines } = options
  if ([to, back || undefined, host, machines].filter((each) => each !== undefined).length !== 1) {
    throw usageFailure(
      'A hand-over requires exactly one of --to FOLDER, --back, --host NAME or --plan HOSTS.',
    )
  }
  if (chosen.length > 0 && to === undefined && !back) {
    throw usageFailure('--host and --plan apply to all nodes. Remove the node IDs.')
  }
  rejectIfRetired(context.fs, launching.directory)
  const run = { context, options, launching, chosen, on: await rollingOf(context, launching) }
  if (machines !== undefined) return writeMovePlan(run, machines)
  const { on } = run
  if (back) return inPlace(run, toSamsa(on))
  if (host !== undefined) return inPlace(run, toHost(on, on, hostIn('--host', host)))
  const apache = installationIn(context.fs, to!, context.environment)
  return inPlace(
    run,
    toApache({ ...on, error: context.error }, localTools(), apache, `--to ${shellWord(to!)}`),
  )
}

async function rollingOf(
  context: CommandContext,
  { directory, json }: LaunchOptions,
): Promise<HandOverContext> {
  const { fs, clock, pause, program } = context
  return {
    fs,
    clock,
    pause,
    directory,
    network: await context.network(),
    async send(command: Command) {
      const isLook = command.name === 'status'
      const response = await (isLook
        ? executeCommand(context, directory, command)
        : sendCommand(directory, command))
      if (response !== undefined) return response
      throw new StartFailure(
        `No cluster is running in ${directory}. Run 'samsa cluster start' to start it.`,
      )
    },
    report(event, text) {
      context.log(
        `${json ? JSON.stringify(event) : withProgramName(withDataDirOption(text, directory), program)}\n`,
      )
    },
  }
}

const UNCHECKED_NOTE =
  ' Feature levels and topics can only be checked while the cluster is running.'

async function inPlace(run: Run, goal: Goal): Promise<number> {
  const { context, options, launching, on, chosen } = run
  const hasLauncher = (await sendCommand(on.directory, { name: 'status' })) !== undefined
  const { plan, isAlone: isSingleBroker } = planOf(run, hasLauncher)
  const invalid = chosen.find((id) => !nodeIds(plan).includes(id))
  if (invalid !== undefined) {
    throw usageFailure(
      `Node ${invalid} does not exist. The node IDs are ${nodeIds(plan).join(', ')}.`,
    )
  }
  const moving = remainingNodes(plan, goal, chosen)
  if (moving.length === 0) {
    on.report({ event: 'nothing to do' }, `There are no nodes left to move to ${goal.name}.`)
    if (hasLauncher && !options['dry-run']) await finish(run, true)
    return 0
  }
  on.report(
    { event: 'checking', nodes: moving },
    `Checking whether ${nodesNamed(moving)} can move to ${goal.name} ...`,
  )
  const isUp = hasLauncher || nodeIds(plan).every((id) => runningApache(on.directory, id))
  // Validate the settings first, because the other checks depend on them.
  if (isSingleBroker || changedKeys(launching).size > 0)
    reportFindings(run, startFindings(context, on.directory, plan))
  const findings = await goal.check(plan, moving)
  if (isUp) findings.push(...(await clusterFindings(on, goal, moving)))
  else if (isSingleBroker) findings.push(...goal.checkLevels(levelsOnDisk(on)))
  findings.push(...settingsFindings(run, plan, isSingleBroker))
  reportFindings(run, findings)
  if (options['dry-run']) {
    const rest = isUp || isSingleBroker ? '' : UNCHECKED_NOTE
    on.report({ event: 'checked' }, `All checks passed.${rest}`)
    return 0
  }
  const work = async (through: HandOverContext): Promise<void> => {
    if (!isUp && !isSingleBroker) reportFindings(run, await clusterFindings(through, goal, moving))
    await roll(through, goal, chosen)
    await finish(run, hasLauncher)
  }
  const resumption = { goal, chosen, command: resumeCommand(run, goal) }
  if (hasLauncher) {
    if (await untilInterrupted(on, context.stopSignal(), resumption, work)) return 0
    reportNodesLeft(on, resumption)
    return EXIT_FAILURE
  }
  if (isSingleBroker) {
    await untilStopped(run)
    // Check again now that the broker has stopped. While it was running, its metadata log may have
    // been unreadable or may have grown.
    const latest = settingsFindings(run, planOf(run, false).plan, true)
    reportFindings(
      run,
      latest.filter(({ text }) => !findings.some((reported) => reported.text === text)),
    )
  }
  if (goal.takesEnded) reassignStoppedNodes(run, moving)
  let working: Promise<void> | undefined
  const whenReady = (): Promise<void> => {
    working = options.back ? work(on).catch((error: unknown) => keepRunning(run, error)) : work(on)
    return working
  }
  const exitCode = await launch(context, {
    ...launching,
    ...(isSingleBroker && { voters: 1 }),
    whenReady,
  })
  // A swap that was interrupted by Ctrl-C may still be rolling its node back.
  await working?.catch(() => undefined)
  return exitCode === 0 && reportNodesLeft(on, resumption) ? EXIT_FAILURE : exitCode
}

/**
 * Reports the records and settings that the nodes would lose with their new configuration. For a
 * single broker, it also reports a missing --command-config if the listener is secured.
 */
function settingsFindings(
  { context, on, options }: Run,
  plan: ClusterPlan,
  isSingleBroker: boolean,
): PreflightFinding[] {
  // Apache Kafka always computes the age of a record from its timestamp.
  const isByArrival = configOf(plan, on.directory, plan.first).get('samsa.record.age') === 'arrival'
  const set = [...plan.set, 'samsa.record.age=timestamp']
  const goesToApache = options.to !== undefined || options.plan !== undefined
  const next = goesToApache && isByArrival ? { ...plan, set } : plan
  if (!isSingleBroker) {
    return retentionChangeFindings(context, on.directory, readPlan(on.fs, on.directory)!, next)
  }
  const findings = [
    ...formerRetentionFindings(context, on.directory, next),
    ...formerFindings(context, on.directory, plan),
  ]
  const protocol =
    configOf(plan, on.directory, plan.first).protocols.get('PLAINTEXT') ?? 'PLAINTEXT'
  if (protocol === 'PLAINTEXT' || options['command-config'] !== undefined) return findings
  const text =
    `This command must connect to the cluster node, whose listener will use ${protocol}. ` +
    'Use --command-config to pass a client properties file with the security settings.'
  return [...findings, obstacle(text)]
}

/**
 * Returns the command that resumes the hand-over. It omits --set and --port, which are stored in
 * cluster.json by then.
 */
function resumeCommand({ options, chosen }: Run, goal: Goal): string {
  const file = options['command-config']
  return [
    'samsa cluster hand-over',
    goal.words,
    ...(options.force ? ['--force'] : []),
    ...(file === undefined ? [] : [`--command-config ${shellWord(file)}`]),
    ...chosen,
  ].join(' ')
}

/** Returns the cluster plan that the launcher is using or will use. */
function planOf({ context, launching }: Run, hasLauncher: boolean) {
  const { directory, port } = launching
  const before = readPlan(context.fs, directory)
  if (hasLauncher && (port !== undefined || changedKeys(launching).size > 0)) {
    throw usageFailure(
      'Cannot change ports or settings while the cluster is running. Run the command ' +
        'without --port, --set, --unset and --like.',
    )
  }
  if (before !== undefined) {
    const next = planFor(before, launching, context.random)
    rejectEdits(context.fs, directory, [before, next], changedKeys(launching))
    return { plan: next, isAlone: false }
  }
  const alone = planOfNode(context.fs, directory)
  if (alone === undefined) {
    throw usageFailure(
      `No cluster was found in ${directory}. Use --data-dir to select the directory of a ` +
        'cluster, or the data directory of a single broker.',
    )
  }
  const plan = planFor(undefined, { ...launching, voters: 1 }, context.random)
  return { plan: withSecureListener(context.fs, directory, { ...plan, ...alone }), isAlone: true }
}

/**
 * Reads the feature levels from the data directory of a single broker, before any of its files are
 * moved.
 */
function levelsOnDisk({ fs, directory }: HandOverContext): Map<string, number> {
  const levels = new Map<string, number>()
  for (const { record } of inspectDirectory(fs, directory, undefined).records()) {
    if (record.name === 'FeatureLevelRecord')
      levels.set(record.value.name, record.value.featureLevel)
  }
  return levels
}

const POLL_INTERVAL_MS = 100

/**
 * Waits for the user to stop the broker. This command does not stop it, because it belongs to
 * another terminal or to a supervisor that would restart it.
 */
async function untilStopped({ on, context }: Run): Promise<void> {
  if (!(await on.fs.isHeld(on.directory))) return
  const text = `Stop the broker that uses ${on.directory} by pressing Ctrl-C in its terminal`
  if (!context.isInteractive) throw new StartFailure(`${text}, then run this command again.`)
  on.report(
    { event: 'waiting', lack: 'the broker is still running.' },
    `${text}. Waiting for that broker to stop ...`,
  )
  while (await on.fs.isHeld(on.directory)) await on.pause(POLL_INTERVAL_MS)
}

/**
 * Reassigns stopped nodes to Samsa without starting Apache Kafka first, because that start may be
 * what is failing.
 */
function reassignStoppedNodes({ on: { fs, directory } }: Run, moving: readonly number[]): void {
  const ended = moving.filter((id) => runningApache(directory, id) === undefined)
  if (ended.length === 0) return
  const plan = ended.reduce(
    (each, id) => withProgram(each, id, undefined),
    readPlan(fs, directory)!,
  )
  try {
    writePlan(fs, directory, plan, { ids: [] })
  } catch (error) {
    throw directoryFailure(directory, error)
  }
  for (const id of ended) removeFile(fs, apacheScript(directory, id))
}

/**
 * Prints the error of a failed --back and keeps the launcher running. The cluster was running
 * before this command, and its Samsa nodes would exit with the launcher. Rethrows the error if no
 * node has moved to Samsa yet.
 */
async function keepRunning({ context, on }: Run, error: unknown): Promise<void> {
  if (!(error instanceof StartFailure) || isHandedOver(readPlan(on.fs, on.directory)!)) throw error
  const found = (await sendCommand(on.directory, { name: 'status' })) as LauncherStatus | undefined
  // The hand-over was interrupted by Ctrl-C.
  if (found === undefined || found.nodes.some(({ state }) => state === 'stopping')) throw error
  const text = `${error.message}\nThe cluster keeps running in this terminal. Press Ctrl-C to stop it.`
  context.error(
    `samsa: ${withProgramName(withDataDirOption(text, on.directory), context.program)}\n`,
  )
}

async function finish({ on, options }: Run, hasLauncher: boolean): Promise<void> {
  const { nodes } = await statusOf(on)
  const plan = readPlan(on.fs, on.directory)!
  if (plan.nodes === 1) {
    const text = addOnCommands(plan, on.directory, options['command-config'])
    on.report({ event: 'add-ons', text }, text)
  }
  if (isHandedOver(plan)) {
    const { text } = (await on.send({ name: 'leave' })) as { readonly text: string }
    // A launcher in this terminal prints the message itself.
    if (hasLauncher) on.report({ event: 'left', nodes: nodes.map(({ id }) => id) }, text)
    return
  }
  const rows = nodes.map(({ id, address, program }) => `  node ${id}  ${address}  ${program}`)
  const stay = hasLauncher
    ? []
    : ['The cluster keeps running in this terminal. Press Ctrl-C to stop it.']
  on.report(
    { event: 'done', nodes },
    ['All nodes are running and in sync:', ...rows, ...stay].join('\n'),
  )
}

const MARGIN = 'obstacle  '.length

/** Prints the findings. Throws StartFailure if there is an obstacle, or a risk without --force. */
function reportFindings(
  { context, on, options, launching }: Run,
  findings: readonly PreflightFinding[],
): void {
  const width = Math.max(40, context.screen().columns - MARGIN)
  for (const { kind, text } of findings) {
    const typed = withProgramName(withDataDirOption(text, on.directory), context.program)
    const lines = wrapText(typed, width).join(`\n${' '.repeat(MARGIN)}`)
    const line = JSON.stringify({ event: 'finding', kind, text: typed })
    context.log(`${launching.json ? line : kind.padEnd(MARGIN) + lines}\n`)
  }
  const hasFinding = (kind: PreflightFinding['kind']): boolean =>
    findings.some((each) => each.kind === kind)
  if (hasFinding('obstacle'))
    throw new StartFailure(
      "No node was moved. Fix the problems marked 'obstacle' above and try again.",
    )
  if (hasFinding('risk') && !options.force) {
    throw new StartFailure('No node was moved. Use --force to accept the risks listed above.')
  }
}

async function writeMovePlan(run: Run, machines: string): Promise<number> {
  const { context, options, on } = run
  const addresses = machinesIn(machines)
  const plan = readPlan(on.fs, on.directory)
  if (plan === undefined) {
    const isSingleBroker = planOfNode(on.fs, on.directory) !== undefined
    const advice = isSingleBroker
      ? 'The directory contains the data of a single broker. Stop the broker, then run ' +
        "'samsa cluster start --nodes 1' to convert it into a cluster"
      : 'Select another directory with --data-dir'
    throw usageFailure(`No cluster was found in ${on.directory}. ${advice}.`)
  }
  const survey = await surveyOf(on, await statusOf(on))
  const newNodes = newNodesOn(plan, addresses)
  const { findings, settings } = settingsForApache(on, plan, plan.first)
  reportFindings(run, [
    ...moveFindings(plan, survey, newNodes),
    ...findings,
    ...unverifiedClaims(settings).map(risk),
    ...settingsFindings(run, plan, false),
  ])
  if (options['dry-run']) {
    on.report({ event: 'checked' }, 'All checks passed.')
    return 0
  }
  const move = moveOf(on, plan, survey, {
    newNodes,
    program: context.programAnywhere,
    clientFile: options['command-config'],
  })
  let folder
  try {
    folder = writeMove({ ...on, error: context.error }, move)
  } catch (error) {
    throw directoryFailure(on.directory, error)
  }
  on.report(
    {
      event: 'planned',
      folder,
      nodes: newNodes,
      steps: move.steps.length,
      bootstrapServers: serversOf(newNodes),
    },
    `Wrote the migration plan to ${folder}. The cluster has not been changed.\nCopy the ` +
      'folder to the new machines, read README.txt, set KAFKA to the\ninstallation directory ' +
      `of Apache Kafka ${move.release}, and run:\n${stepsText(move).trimEnd()}`,
  )
  return 0
}
