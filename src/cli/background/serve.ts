// The background process of `samsa start --detach`. It runs the broker as `samsa start` does, and
// adds the control socket and the size limit of the log.
import type { Alarm } from '../../../base/clock.ts'
import { EXIT_FAILURE, usageFailure } from '../../../base/start-failure.ts'
import { LAST_ADDRESS } from '../../../storage/directory/background-files.ts'
import { META_PROPERTIES } from '../../../storage/directory/identity.ts'
import { join } from '../../../storage/fs/path.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { withPrivateFiles } from '../shared/private-files.ts'
import type { BrokerDetails, CommandContext } from '../shared/context.ts'
import { serveRequests } from '../process/control-channel.ts'
import { version } from '../shared/version.ts'
import {
  brokerChannel,
  type BrokerRequest,
  type BrokerStatus,
  type StopResult,
} from '../shared/background-control.ts'
import { withSizeLimit } from '../shared/background-log.ts'

const SOCKET_CHECK_MS = 1000

export interface BackgroundBroker {
  readonly directory: string
  readonly inMemory: boolean
  /** Runs the broker in this process until it stops, and resolves with the exit code. */
  readonly run: (context: CommandContext) => Promise<number>
}

export async function serveInBackground(
  context: CommandContext,
  { directory, inMemory, run }: BackgroundBroker,
): Promise<number> {
  const { pid } = process
  let state: BrokerStatus['state'] = 'starting'
  let details: BrokerDetails | undefined
  let requestStop: (reason: string) => void
  const stopRequest = new Promise<string>((resolve) => {
    requestStop = resolve
  })
  let reportExit: (result: StopResult) => void
  const exit = new Promise<StopResult>((resolve) => {
    reportExit = resolve
  })
  const handle = async (request: unknown): Promise<BrokerStatus | StopResult> => {
    const { name } = request as BrokerRequest
    if (name === 'status') {
      const uptimeMs = Math.round(context.uptime())
      return { state, pid, version: version(), uptimeMs, inMemory, ...details }
    }
    if (name !== 'stop')
      throw usageFailure(
        `The background broker received the unknown command '${String(name)}': expected ` +
          'status or stop.',
      )
    requestStop('samsa stop')
    return exit
  }
  const advice = 'Another broker is already starting in this data directory.'
  const server = await serveRequests(brokerChannel(directory), handle, advice)
  // A broker on disk notices the removal of its directory itself. One in memory would keep its
  // port, with no way to stop it.
  let nextCheck: Alarm | undefined
  const checkSocket = (): void => {
    if (!server.isReachable()) return requestStop('control socket removed or moved')
    nextCheck = context.clock.at(context.clock.monotonic() + SOCKET_CHECK_MS, checkSocket)
  }
  if (inMemory) checkSocket()
  const saveAddress = (servers: string): void =>
    writeFile(context.fs, join(directory, LAST_ADDRESS), Buffer.from(servers))
  let exitCode = EXIT_FAILURE
  try {
    exitCode = await run({
      ...context,
      log: withSizeLimit(withPrivateFiles(context).fs, directory, context.log),
      reportDetails: (reported) => {
        details = reported
        saveAddress(reported.bootstrapServers)
      },
      ready: () => {
        if (state === 'starting') state = 'running'
      },
      stopSignal: async () => {
        const reason = await Promise.race([context.stopSignal(), stopRequest])
        state = 'stopping'
        return reason
      },
    })
    // Without data on disk, commands have no reason to insist on this broker after a clean stop.
    const isClean = inMemory && exitCode === 0 && server.isReachable()
    if (isClean && context.fs.stat(join(directory, META_PROPERTIES)) === undefined) saveAddress('')
    return exitCode
  } finally {
    nextCheck?.cancel()
    // Close first, so that a start right after `samsa stop` finds the socket gone.
    server.close()
    reportExit!({ pid, exitCode })
  }
}
