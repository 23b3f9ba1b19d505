// The commands, such as `samsa cluster kill 2`, that reach the launcher in another terminal through
// a control socket in the cluster's directory.
import { closeSync, fstatSync, openSync, statSync } from 'node:fs'
import { type LocalSocket, localSocket } from '../../platform/local-socket.ts'
import { type ControlServer, sendRequest, serveRequests } from '../process/control-channel.ts'
import { clusterChannel } from '../shared/background-control.ts'
import type { ApacheKafka } from './plan.ts'

export interface Command {
  /**
   * `swap` restarts a node with another program or address. `leave` makes the launcher exit and
   * leaves the nodes running, which is only possible if Apache Kafka runs them.
   */
  readonly name:
    | 'status'
    | 'kill'
    | 'pause'
    | 'resume'
    | 'restart'
    | 'add'
    | 'stop'
    | 'swap'
    | 'leave'
  /** The ID of the node. Without it, `stop` stops all nodes. */
  readonly node?: number
  /** For `add`: the new node joins the controller quorum. */
  readonly voter?: boolean
  /**
   * For `swap`: the Apache Kafka installation that runs the node next. Without it, Samsa runs the
   * node.
   */
  readonly apache?: ApacheKafka
  /** For `swap`: the host that the node listens on next. */
  readonly host?: string
}

export interface Control extends ControlServer {
  /** Whether the directory is known to be deleted or emptied. Only a moved one can return. */
  isDeleted(): boolean
}

const SOCKET = 'control.sock'

/**
 * Listens for commands on the control socket. Rejects with StartFailure if the socket cannot be
 * created.
 */
export async function serveCommands(
  directory: string,
  run: (command: Command) => Promise<unknown>,
): Promise<Control> {
  const advice = "Another 'samsa cluster start' process is starting this cluster."
  const server = await serveRequests(
    clusterChannel(directory),
    (one) => run(one as Command),
    advice,
  )
  // On Windows, an open directory would keep its parents from being moved.
  if (!controlSocket(directory).isFile) return { ...server, isDeleted: () => false }
  let fd: number | undefined = openSync(directory, 'r')
  return {
    ...server,
    isDeleted() {
      if (fd === undefined) return false
      return fstatSync(fd).nlink === 0 || (isInPlace(fd, directory) && !server.isReachable())
    },
    close() {
      server.close()
      if (fd !== undefined) closeSync(fd)
      fd = undefined
    },
  }
}

/** Whether `directory` still names the directory that is open as `fd`. */
function isInPlace(fd: number, directory: string): boolean {
  const opened = fstatSync(fd, { bigint: true })
  try {
    const { dev, ino } = statSync(directory, { bigint: true })
    return dev === opened.dev && ino === opened.ino
  } catch {
    return false
  }
}

/**
 * Sends a command to the launcher and returns its reply, or undefined if no launcher is running.
 * Rejects with StartFailure if the command fails.
 */
export async function sendCommand(directory: string, command: Command): Promise<unknown> {
  return sendRequest(clusterChannel(directory), command)
}

export function controlSocket(directory: string): LocalSocket {
  return localSocket(process.platform, directory, SOCKET)
}
