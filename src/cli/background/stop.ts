// `samsa stop` asks a background broker to shut down, and waits until it has.
import { StartFailure } from '../../../base/start-failure.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import type { CommandContext } from '../shared/context.ts'
import { hasSignals, isAlive } from '../../platform/signals.ts'
import { ControlTimeout } from '../process/control-channel.ts'
import { requestStop, STOP_TIMEOUT_MS, type StopResult } from '../shared/background-control.ts'
import {
  BY_ADDRESS,
  commandFor,
  DIRECTORY_OPTION,
  isInUse,
  selectedDirectory,
} from './directory.ts'
import { clusterAdvice } from '../shared/project-broker.ts'

const DELETE_DATA = "To delete the data, run 'samsa stop' and remove the folder samsa-data."

export const stopDeclaration = {
  name: 'stop',
  summary:
    "Stop the broker that 'samsa start --detach' started, and wait until it has shut down. It " +
    'is not an error if no broker is running',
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

const POLL_INTERVAL_MS = 20
const PROGRESS_INTERVAL_MS = 5000
const EXIT_TIMEOUT_MS = 5000

export async function stop(context: CommandContext, words: readonly string[]): Promise<number> {
  const { options } = parseArguments(stopDeclaration, words)
  const directory = selectedDirectory(context, options['data-dir'])
  const seeLog = (): string => `Run '${commandFor(context, 'logs', directory)}' to see its log.`
  const result = await withProgress(context, requestStop(directory)).catch((error: unknown) => {
    if (!(error instanceof ControlTimeout)) throw error
    throw new StartFailure(
      `The broker in ${directory} did not stop within ${STOP_TIMEOUT_MS / 1000} s. ${seeLog()}`,
    )
  })
  if (result === undefined) {
    if (await isInUse(context, directory)) {
      throw new StartFailure(
        `The broker in ${directory} was not started with --detach. Press Ctrl-C in its terminal ` +
          'to stop it.',
      )
    }
    const advice = options['data-dir'] === undefined && (await clusterAdvice(context, 'stop'))
    if (advice) throw new StartFailure(advice)
    context.out(`No broker is running in the background in ${directory}.\n`)
    return 0
  }
  await waitForExit(context, result)
  if (result.exitCode !== 0) {
    throw new StartFailure(`The broker in ${directory} stopped with an error. ${seeLog()}`)
  }
  context.out(`Stopped the broker in ${directory}.\n`)
  return 0
}

async function withProgress<Result>(
  context: CommandContext,
  stopping: Promise<Result>,
): Promise<Result> {
  const settled = stopping.then((result) => ({ result }))
  const startedAt = context.uptime()
  for (let reportAtMs = PROGRESS_INTERVAL_MS; ;) {
    const outcome = await Promise.race([settled, context.pause(POLL_INTERVAL_MS)])
    if (typeof outcome === 'object') return outcome.result
    if (context.uptime() - startedAt >= reportAtMs) {
      context.error(`Still waiting for the broker to stop after ${reportAtMs / 1000} s.\n`)
      reportAtMs += PROGRESS_INTERVAL_MS
    }
  }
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
