// Prepares and performs the start that follows `samsa restart` or `samsa reset`. Everything that
// can be checked is checked while the old broker still runs.
import { silentLogger } from '../../../base/logger.ts'
import { kindOf } from '../../../base/failure-kind.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { isSamePath } from '../../../storage/fs/path.ts'
import type { Seed } from '../../addons/seed/seed.ts'
import { checkListeners } from '../../broker/listeners/listener-security.ts'
import type { Environment } from '../../config/environment.ts'
import { staticLayers } from '../../config/layers.ts'
import { rejectUnsupported } from '../../config/supported.ts'
import { isAlive } from '../../platform/signals.ts'
import { commandFor } from '../background/directory.ts'
import { launchVariables, nextEnvironment } from '../background/launch-variables.ts'
import { POLL_INTERVAL_MS, settledStatus } from '../background/progress.ts'
import { launchOf } from '../background/reuse.ts'
import { describeStatus } from '../background/status.ts'
import { rejectIfInUse, stopBroker } from '../background/stop.ts'
import type { BrokerStatus, Launch, NextStart } from '../shared/background-control.ts'
import { readRecord } from '../shared/broker-record.ts'
import type { CommandContext } from '../shared/context.ts'
import { errorText } from '../shared/error-text.ts'
import { clusterAdvice, statusIn } from '../shared/project-broker.ts'
import { exists } from '../../project/folder.ts'
import { registryHandler } from '../shared/registry-handler.ts'
import { withProgress } from '../shared/with-progress.ts'
import { eraseData } from '../start/erase.ts'
import { isFree } from '../start/last-ports.ts'
import { startDetached } from '../start/launch.ts'
import { plannedPorts, planStart, type StartPlan, withSeed } from '../start/plan.ts'
import { UsedIds } from '../start/used-ids.ts'

export interface Relaunch {
  readonly plan: StartPlan
  /** The caller's environment, with the variables that are kept from the running broker. */
  readonly environment: Environment
  readonly seed: Seed | undefined
  /** The broker that is going to be replaced. */
  readonly running: (BrokerStatus & Pick<Launch, 'ports' | 'clientIds'>) | undefined
}

/**
 * Plans a start with today's files and the running broker's command line and variables, and loads
 * its seed. Moves this process to that broker's working directory. Rejects with StartFailure.
 */
export async function planRelaunch(context: CommandContext, directory: string): Promise<Relaunch> {
  const { machine } = context
  // A broker knows its ports and its registry only when it is ready.
  const status = await settledStatus(context, directory)
  if (status === undefined) await rejectOtherBrokers(context, directory)
  const launch = status && (await launchOf(context, directory))
  const stop = `Run '${commandFor(context, 'stop', directory)}', and start the broker again.`
  const expected = machine.absolute(directory)
  if (launch !== undefined) {
    if (!exists(context, launch.workingDirectory))
      throw new StartFailure(`The broker's folder ${launch.workingDirectory} is gone. ${stop}`)
    machine.changeDirectory(launch.workingDirectory)
  }
  const environment = nextEnvironment(launch?.variables ?? {}, context.environment)
  const ofStart = { ...context, environment }
  const plan = await planStart(ofStart, launch?.words ?? ['--detach'])
  if (launch === undefined && plan.project === undefined) throw notRunning(context, directory)
  if (!isSameDirectory(context, machine.absolute(plan.directory), expected)) {
    if (launch === undefined) throw notRunning(context, directory)
    throw new StartFailure(
      `The broker runs in ${expected}, but its command line now selects ` +
        `${machine.absolute(plan.directory)}. ${stop}`,
    )
  }
  // The start repeats the warnings.
  const log = { ...silentLogger, info: (message: string) => context.error(`${message}\n`) }
  const { seeding } = await withSeed(ofStart, plan, log, { isCheck: true })
  rejectUnsupported(plan.config)
  checkListeners(context, staticLayers(plan.config))
  await new UsedIds(context.fs, plan.directory).check()
  const running = status && { ...status, ports: launch!.ports, clientIds: launch!.clientIds }
  return { plan, environment, seed: seeding?.seed, running }
}

/** Lists the variables that the next start gets from the running broker, not from the caller. */
function keptNames(context: CommandContext, next: Environment): string {
  return Object.keys(launchVariables(next))
    .filter((name) => context.environment[name] === undefined)
    .join(', ')
}

/** Throws StartFailure if the caller lacks a variable of a broker that did not stop cleanly. */
export function rejectLostVariables(context: CommandContext, directory: string): void {
  const { variableNames = [] } = readRecord(context, directory)
  const launched = Object.fromEntries(variableNames.map((name) => [name, 'unknown']))
  const lost = keptNames(context, nextEnvironment(launched, context.environment))
  if (lost === '') return
  throw new StartFailure(
    `The last broker had ${lost}, which Samsa lost because that broker did not stop cleanly.\n` +
      'Start it as you did before, or set the same variables for this command.\n' +
      `To start without them, run '${commandFor(context, 'stop', directory)}' first.`,
  )
}

async function rejectOtherBrokers(context: CommandContext, directory: string): Promise<void> {
  await rejectIfInUse(context, directory)
  const advice = await clusterAdvice(context, 'stop')
  if (advice !== undefined) throw new StartFailure(advice)
}

function notRunning(context: CommandContext, directory: string): StartFailure {
  return new StartFailure(
    `No broker is running in ${directory}. Run '${commandFor(context, 'start --detach', directory)}' ` +
      'with your options.',
  )
}

function isSameDirectory(context: CommandContext, one: string, other: string): boolean {
  const real = (path: string) => (exists(context, path) && context.fs.realPath?.(path)) || path
  return isSamePath(real(one), real(other))
}

/** Rejects with StartFailure if the new broker could not open one of its ports. */
export async function checkPorts(context: CommandContext, { plan, running }: Relaunch) {
  const { port: _, ...ofAddOns } = plannedPorts(plan)
  const all = [...plan.config.listeners.map(({ port }) => port), ...Object.values(ofAddOns)]
  const fixed = all.filter((port): port is number => Boolean(port))
  for (const port of Object.values(ofAddOns)) {
    if (fixed.filter((other) => other === port).length > 1)
      throw usageFailure(`Port ${port} is used for two purposes. The broker was not stopped.`)
  }
  for (const port of fixed) {
    if (running?.ports.includes(port) || (await isFree(context, plan, port))) continue
    throw new StartFailure(`Port ${port} is not available. The broker was not stopped.`)
  }
}

/** Whether the new broker opens the data of the running one. */
export function keepsData({ machine }: CommandContext, { plan, running }: Relaunch): boolean {
  const directory = machine.absolute(plan.config.logDirectories[0]!)
  return !plan.options.memory && running?.inMemory === false && running.dataDirectory === directory
}

/** Rejects with StartFailure if the stored schemas would make the seed fail. */
export async function checkSchemas(context: CommandContext, next: Relaunch): Promise<void> {
  const { plan, seed, running } = next
  const url = running?.schemaRegistryUrl
  if (url === undefined || !keepsData(context, next) || !seed?.schemas.length) return
  const { registerSchemas } = await import('../../addons/seed/registration.ts')
  const options = { isDryRun: true, resetCommand: plan.project && 'samsa reset' }
  try {
    await registerSchemas(await registryHandler(context, url), seed, options)
  } catch (error) {
    // A registry that requires credentials cannot be asked, so the start has to do the check.
    if (!(error instanceof StartFailure) || kindOf(error)?.name === 'incompatible-schema')
      throw error
  }
}

/** Stops the running broker, deletes its data for a reset, and starts it again. */
export async function relaunch(
  context: CommandContext,
  next: Relaunch,
  command: NextStart['command'],
): Promise<number> {
  const { plan, environment, running } = next
  const variables = launchVariables(environment)
  const kept = keptNames(context, environment)
  if (kept !== '')
    context.error(errorText(context, `Keeping the broker's ${kept} until 'samsa stop'.`))
  if (running !== undefined) await stopBroker(context, plan.directory, { command, variables })
  let exitCode = EXIT_FAILURE
  try {
    exitCode = await startAgain(context, next, command)
    return exitCode
  } finally {
    if (exitCode !== 0 && kept !== '')
      context.error(
        errorText(context, `The broker has stopped, so set ${kept} again for its next start.`),
      )
  }
}

async function startAgain(
  context: CommandContext,
  { plan, environment, running }: Relaunch,
  command: NextStart['command'],
): Promise<number> {
  if (running?.isForeground) return waitForForeground(context, plan.directory, running.pid)
  if (command === 'reset') await eraseData(context, plan)
  return startDetached(context, plan, environment)
}

async function waitForForeground(context: CommandContext, directory: string, pid: number) {
  const reappeared = async (): Promise<void> => {
    while (
      isAlive(pid) &&
      (await statusIn(context, directory).catch(() => undefined)) === undefined
    )
      await context.pause(POLL_INTERVAL_MS)
  }
  await withProgress(context, 'start', reappeared())
  const status = await settledStatus(context, directory)
  if (status === undefined)
    throw new StartFailure('The broker did not start again. Its terminal shows the reason.')
  context.out(describeStatus(context, status, directory, 'running again'))
  return 0
}
