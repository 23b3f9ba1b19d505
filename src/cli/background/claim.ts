// Opens the control socket in a broker's directory. Only one broker can have it.
import { kindOf, withKind } from '../../../base/failure-kind.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { CONTROL_SOCKET } from '../../../storage/directory/background-files.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { join } from '../../../storage/fs/path.ts'
import { removeFile } from '../../../storage/fs/whole-file.ts'
import { claimDataDirectory } from '../../config/data-directory.ts'
import {
  ControlHangUp,
  type ControlServer,
  ControlTimeout,
  mayBeListening,
} from '../process/control-channel.ts'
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

/** Without samsa.yaml, such a broker can run beside another in the same folder. */
export function isScratch(broker: Pick<BrokerStatus, 'inMemory' | 'isForeground'>): boolean {
  return broker.inMemory && broker.isForeground === true
}

/** Any other broker has more need of the socket than a scratch broker. */
export function outranks(claimant: Omit<Claimant, 'directory'>, holder: BrokerStatus): boolean {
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
  // With --data-dir, the broker would no longer be the project's.
  const remedy = claimant.isDeclared
    ? "run 'samsa start' in the foreground, or move the project to a local disk"
    : undefined
  const listen = () =>
    serveRequests(brokerChannel(directory), handle, advice, remedy).catch((error: unknown) => {
      const isInUse = error instanceof StartFailure && codeOf(error.cause) === 'EADDRINUSE'
      throw isInUse ? withKind({ name: 'control-socket-taken' }, error) : error
    })
  try {
    return await listen()
  } catch (error) {
    if (!isTaken(error)) throw error
    const holder = await requestStatus(directory).catch((failure: unknown) => {
      // The holder is busy, or about to exit.
      throw failure instanceof ControlTimeout || failure instanceof ControlHangUp ? error : failure
    })
    if (holder !== undefined && !outranks(claimant, holder)) throw error
    if (holder !== undefined) return requestRelease(directory).then(listen)
  }
  // The socket is that of a killed broker. The lock keeps two concurrent starts from removing each
  // other's new socket.
  const lock = await claimDataDirectory(fs, directory)
  try {
    if (!(await mayBeListening(brokerChannel(directory))))
      removeFile(fs, join(directory, CONTROL_SOCKET))
    return await listen()
  } finally {
    lock.release()
  }
}

export function isTaken(error: unknown): boolean {
  return kindOf(error)?.name === 'control-socket-taken'
}
