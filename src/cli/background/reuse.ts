// `samsa start --detach` for a broker that is already running. If the options are the same, that
// broker applies its seed again.
import { createLogger } from '../../../base/logger.ts'
import { joinShortened } from '../../../base/number-text.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import {
  type BrokerStatus,
  type Launch,
  requestLaunch,
  requestSeed,
} from '../shared/background-control.ts'
import type { CommandContext } from '../shared/context.ts'
import { errorText } from '../shared/error-text.ts'
import { withProgress } from '../shared/with-progress.ts'
import { commandFor } from './directory.ts'
import { launchVariables } from './launch-variables.ts'
import { describeStatus } from './status.ts'

export interface WantedBroker {
  /** The arguments of `samsa start`. */
  readonly words: readonly string[]
  readonly directory: string
  /** Returns the settings that it would have with the variables that it keeps from a launch. */
  readonly settingsAfter: (launch: Launch) => Promise<Launch['settings']>
  /** Whether the log has the format JSON. */
  readonly isJson: boolean
}

const MAX_LISTED_NAMES = 5

/** Rejects with StartFailure if the broker runs with other options, or if the seed fails. */
export async function reuseBroker(
  context: CommandContext,
  wanted: WantedBroker,
  running: BrokerStatus,
): Promise<number> {
  const { directory, isJson } = wanted
  await rejectOtherOptions(context, wanted, running)
  const lines = await withProgress(context, 'apply the seed', requestSeed(directory))
  if (lines === undefined) throw stoppedMeanwhile(directory)
  if (isJson) {
    const log = createLogger({ format: 'json', clock: context.clock, write: context.log })
    for (const { level, message } of lines) log[level](message)
    const { pid, bootstrapServers, schemaRegistryUrl } = running
    log.info('Already running', { pid, bootstrapServers, schemaRegistryUrl })
    return 0
  }
  context.log(describeStatus(context, running, directory, 'already running'))
  for (const { level, message } of lines) {
    if (level === 'warn') context.error(errorText(context, message))
    else context.log(`${message}\n`)
  }
  return 0
}

/** Asks the running broker how it was started. Rejects with StartFailure. */
export async function launchOf(context: CommandContext, directory: string): Promise<Launch> {
  const request = withProgress(context, 'respond', requestLaunch(directory))
  const failure = (reason: string) =>
    new StartFailure(
      `Cannot get the options of the broker that is running in ${directory}. Run ` +
        `'${commandFor(context, 'stop', directory)}', and start it again. ${reason}`,
    )
  const launch = await request.catch((error: unknown) => {
    throw error instanceof StartFailure ? failure(error.message) : error
  })
  if (launch === undefined) throw stoppedMeanwhile(directory)
  // Without its variables, the next broker could lose a password or a retention.
  if (launch.variables === undefined) throw failure('An earlier version of Samsa started it.')
  return launch
}

function stoppedMeanwhile(directory: string): StartFailure {
  return new StartFailure(`The broker in ${directory} has just stopped. Run this command again.`)
}

async function rejectOtherOptions(
  context: CommandContext,
  wanted: WantedBroker,
  { inMemory }: BrokerStatus,
): Promise<void> {
  const launch = await launchOf(context, wanted.directory)
  const settings = await wanted.settingsAfter(launch)
  const names = new Set([...Object.keys(settings), ...Object.keys(launch.settings)])
  const changed = [...names]
    .filter((name) => settings[name] !== launch.settings[name])
    .map((name) => (name === 'log.dir' ? 'the data directory' : name))
  if (changed.length === 0) return
  const loss = inMemory ? '\nThat deletes all of its data, which is only in memory.' : ''
  throw new StartFailure(
    `A broker is already running in ${wanted.directory} with other options: ` +
      `${joinShortened(changed, MAX_LISTED_NAMES)}.\n${adviceFor(context, wanted, launch)}${loss}`,
  )
}

function adviceFor(context: CommandContext, { directory, words }: WantedBroker, launch: Launch) {
  const restart = `'${commandFor(context, 'restart', directory)}'`
  const commandLine = (all: readonly string[]) =>
    all.filter((word) => word !== '--detach').join('\0')
  if (commandLine(words) !== commandLine(launch.words)) {
    return (
      `It has another command line, which ${restart} would keep. To use this one, run ` +
      `'${commandFor(context, 'stop', directory)}' first.`
    )
  }
  // A script may set a variable for this command alone, which a plain restart would not get.
  const changed = Object.entries(launchVariables(context.environment))
    .filter(([name, value]) => launch.variables[name] !== value)
    .map(([name]) => name)
  if (changed.length === 0) return `Run ${restart} to apply the change.`
  return (
    `Run ${restart} with the same ${changed.join(', ')} to apply the change.\n` +
    `Or run '${commandFor(context, 'stop', directory)}', and then this command again.`
  )
}
