// The control channel through which a command such as `samsa cluster kill 2` reaches the launcher
// in another terminal. Request and response are one line of JSON each. They use a local socket in
// the cluster's directory, which only its owner may write to.
import { connect, createServer, type Server } from 'node:net'
import { StartFailure } from '../../config/start-failure.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { type LocalSocket, localSocket } from '../platform/local-socket.ts'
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

/** The launcher's response: a JSON value, or an error message with an exit code. */
type Answer = { readonly reply: unknown } | { readonly failure: string; readonly exitCode: number }

const SOCKET = 'control.sock'
/** The maximum size of a request. A response has a few hundred bytes per node. */
const MAX_BYTES = 64 * 1024
/** The idle timeout for a connection that has not sent a complete command yet. */
const IDLE_TIMEOUT_MS = 30_000

/**
 * Listens for commands on the control socket. Rejects with StartFailure if the socket cannot be
 * created.
 */
export async function serveCommands(
  directory: string,
  run: (command: Command) => Promise<unknown>,
): Promise<Server> {
  const server = createServer((socket) => {
    let text = ''
    socket.on('error', () => undefined)
    socket.setTimeout(IDLE_TIMEOUT_MS, () => socket.destroy())
    socket.setEncoding('utf8')
    socket.on('data', (chunk: string) => {
      text += chunk
      if (text.length > MAX_BYTES) socket.destroy()
      else if (text.endsWith('\n')) {
        // Disable the idle timeout, because a command may run for a long time.
        socket.setTimeout(0)
        void answerTo(text, run).then((answer) => socket.end(`${JSON.stringify(answer)}\n`))
      }
    })
  })
  await new Promise<void>((resolve, reject) => {
    const { address } = controlSocket(directory)
    server.once('error', (error) => {
      const advice = 'Choose a directory on a local disk with --data-dir.'
      const text = `Cannot listen for cluster commands on ${address} (${codeOf(error)}).`
      const isTaken = codeOf(error) === 'EADDRINUSE'
      const next = isTaken ? 'Another launcher is starting this cluster.' : advice
      reject(new StartFailure(`${text} ${next}`, 1, error))
    })
    server.listen(address, resolve)
  })
  return server
}

async function answerTo(
  text: string,
  run: (command: Command) => Promise<unknown>,
): Promise<Answer> {
  try {
    return { reply: await run(JSON.parse(text) as Command) }
  } catch (error) {
    if (error instanceof StartFailure) return { failure: error.message, exitCode: error.exitCode }
    return { failure: `The cluster launcher failed: ${String(error)}`, exitCode: 1 }
  }
}

/**
 * Sends a command to the launcher and returns its reply, or undefined if no launcher is running.
 * Rejects with StartFailure if the command fails.
 */
export function sendCommand(directory: string, command: Command): Promise<unknown> {
  return new Promise((resolve, reject) => {
    let text = ''
    const socket = connect(controlSocket(directory).address)
    socket.setEncoding('utf8')
    socket.on('connect', () => socket.write(`${JSON.stringify(command)}\n`))
    socket.on('data', (chunk: string) => {
      text += chunk
    })
    socket.on('error', (error) => {
      const isNobody = ['ENOENT', 'ECONNREFUSED', 'ENOTDIR'].includes(codeOf(error))
      if (isNobody) resolve(undefined)
      else
        reject(
          new StartFailure(`Cannot connect to the cluster launcher: ${error.message}.`, 1, error),
        )
    })
    socket.on('end', () => {
      if (text === '')
        return reject(new StartFailure('The cluster launcher exited before it responded.'))
      const answer = JSON.parse(text) as Answer
      if ('reply' in answer) resolve(answer.reply)
      else reject(new StartFailure(answer.failure, answer.exitCode))
    })
  })
}

export function controlSocket(directory: string): LocalSocket {
  return localSocket(process.platform, directory, SOCKET)
}
