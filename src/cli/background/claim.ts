// Opens the control socket in a broker's directory. Only one broker can have it.
import { StartFailure } from '../../../base/start-failure.ts'
import { CONTROL_SOCKET } from '../../../storage/directory/background-files.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { join } from '../../../storage/fs/path.ts'
import { removeFile } from '../../../storage/fs/whole-file.ts'
import { claimDataDirectory } from '../../config/data-directory.ts'
import type { ControlServer } from '../process/control-channel.ts'
import {
  brokerChannel,
  type BrokerStatus,
  requestRelease,
  requestStatus,
} from '../shared/background-control.ts'
import type { CommandContext } from '../shared/context.ts'

/** The broker that wants the socket. */
export interface Claimant {
  readonly directory: string
  readonly inMemory: boolean
  readonly isForeground: boolean
  /** Whether the broker comes from samsa.yaml. */
  readonly isDeclared: boolean
}

/**
 * Without samsa.yaml, a broker in the foreground and in memory can run beside another in the same
 * folder. The other one has more need of the socket, unless it is of the same kind.
 */
export function outranks(claimant: Omit<Claimant, 'directory'>, holder: BrokerStatus): boolean {
  const isScratch = (broker: Pick<BrokerStatus, 'inMemory' | 'isForeground'>): boolean =>
    broker.inMemory && broker.isForeground === true
  return !claimant.isDeclared && isScratch(holder) && !isScratch(claimant)
}

/** Rejects with StartFailure. `isTaken` recognizes the one for a socket that another broker has. */
export async function claimSocket(
  { fs, serveRequests }: CommandContext,
  claimant: Claimant,
  handle: (request: unknown) => Promise<unknown>,
): Promise<ControlServer> {
  const { directory } = claimant
  const advice = 'Another broker is already starting in this data directory.'
  const listen = () => serveRequests!(brokerChannel(directory), handle, advice)
  try {
    return await listen()
  } catch (error) {
    if (!isTaken(error)) throw error
    const holder = await requestStatus(directory)
    if (holder !== undefined && !outranks(claimant, holder)) throw error
    if (holder !== undefined) return requestRelease(directory).then(listen)
  }
  // The socket is that of a killed broker. The lock keeps two concurrent starts from removing each
  // other's new socket.
  const lock = await claimDataDirectory(fs, directory)
  try {
    if ((await requestStatus(directory)) === undefined)
      removeFile(fs, join(directory, CONTROL_SOCKET))
    return await listen()
  } finally {
    lock.release()
  }
}

export function isTaken(error: unknown): boolean {
  return error instanceof StartFailure && codeOf(error.cause) === 'EADDRINUSE'
}
