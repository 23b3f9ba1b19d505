// `samsa stop` asks a broker to shut down, and waits until it has.
import { StartFailure } from '../../../base/start-failure.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import type { CommandContext } from '../shared/context.ts'
import { hasSignals, isAlive } from '../../platform/signals.ts'
import { ControlTimeout } from '../process/control-channel.ts'
import {
  type NextStart,
  requestStop,
  STOP_TIMEOUT_MS,
  type StopResult,
} from '../shared/background-control.ts'
import {
  BY_ADDRESS,
  commandFor,
  DIRECTORY_OPTION,
  isInUse,
  selectedDirectory,
} from './directory.ts'
import { readRecord, writeRecord } from '../shared/broker-record.ts'
import { brokerIn, clusterAdvice } from '../shared/project-broker.ts'
import { withProgress } from '../shared/with-progress.ts'
import { POLL_INTERVAL_MS } from './progress.ts'

const DELETE_DATA = "To delete the data, use 'samsa reset'."

export const stopDeclaration = {
  name: 'stop',
  summary:
    "Stop the project's broker, in the background or in another terminal, and wait until it has " +
    'shut down. It is not an error if no broker is running',
  operands: [],
  options: DIRECTORY_OPTION,
  examples: ['samsa stop', 'samsa stop --data-dir /tmp/kafka'],
  aliases: {
    commands: [
      { typed: 'down', means: '' },
      {
        typed: 'kill|shutdown|kafka-server-stop|kafka-server-stop.sh',
        advice: "Use 'samsa stop'.",
      },
      { typed: 'purge|prune|clean', advice: DELETE_DATA },
    ],
    options: [{ typed: '-v|--volumes', advice: DELETE_DATA }, BY_ADDRESS],
  },
} as const satisfies CommandDeclaration

const EXIT_TIMEOUT_MS = 5000

export async function stop(context: CommandContext, words: readonly string[]): Promise<number> {
  const { options } = parseArguments(stopDeclaration, words)
  const directory = await selectedDirectory(context, options['data-dir'])
  if (await stopBroker(context, directory)) {
    context.out(`Stopped the broker in ${directory}.\n`)
    return 0
  }
  await rejectIfInUse(context, directory)
  const advice = options['data-dir'] === undefined && (await clusterAdvice(context, 'stop'))
  if (advice) throw new StartFailure(advice)
  forgetVariables(context, directory)
  context.out(`No broker is running in ${directory}.\n`)
  return 0
}

/** A killed broker leaves the names of its variables, which `samsa restart` would require. */
function forgetVariables(context: CommandContext, directory: string): void {
  const { variableNames, ...record } = readRecord(context, directory)
  if (variableNames?.length) writeRecord(context, directory, record)
}

/** Returns false if no broker listens in the directory. Rejects with StartFailure. */
export async function stopBroker(
  context: CommandContext,
  directory: string,
  next?: NextStart,
): Promise<boolean> {
  const seeLog = (): string => `Run '${commandFor(context, 'logs', directory)}' to see its log.`
  const stopping = withProgress(context, 'stop', requestStop(directory, next))
  const result = await stopping.catch((error: unknown) => {
    if (!(error instanceof ControlTimeout)) throw error
    const { pid } = readRecord(context, directory)
    throw new StartFailure(
      `The broker in ${directory}${pid === undefined ? '' : ` (pid ${pid})`} did not stop within ` +
        `${STOP_TIMEOUT_MS / 1000} s. ${seeLog()}`,
    )
  })
  if (result === undefined) return false
  if (!result.staysAlive) await waitForExit(context, result)
  if (result.exitCode === 0) return true
  throw new StartFailure(`The broker in ${directory} stopped with an error. ${seeLog()}`)
}

/** Call this if no broker listens in the directory. Rejects with StartFailure. */
export async function rejectIfInUse(context: CommandContext, directory: string): Promise<void> {
  if (!(await isInUse(context, directory)) && !(await brokerIn(context, directory))) return
  throw new StartFailure(
    `The broker in ${directory} has no control socket. Press Ctrl-C in its terminal to stop it.`,
  )
}

/**
 * On Windows, waits for the broker's process to exit, because the directory cannot be deleted while
 * the process has its log open. Returns at once on other platforms.
 */
async function waitForExit({ pause }: CommandContext, { pid }: StopResult): Promise<void> {
  if (hasSignals(process.platform)) return
  for (let waited = 0; waited < EXIT_TIMEOUT_MS && isAlive(pid); waited += POLL_INTERVAL_MS) {
    await pause(POLL_INTERVAL_MS)
  }
}
