// The channel through which a command reaches a process that runs elsewhere on this machine: the
// launcher of a cluster, or a broker. The request and the response are each one
// line of JSON, sent over a local socket. Requests are not authenticated, so the socket's
// permissions decide who may send them.
import { chmodSync, lstatSync, renameSync } from 'node:fs'
import { connect, createServer, type Server } from 'node:net'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { sandboxAdvice } from '../../net/denied-sockets.ts'

export interface ControlChannel {
  /** The address of the local socket. */
  readonly address: string
  /** The name of the listening process in error messages, such as `broker`. */
  readonly owner: string
}

export interface ControlServer {
  /** False once the socket file has been removed or replaced, so that no command can connect. */
  isReachable(): boolean
  close(): void
}

/** The listening process accepted a request but did not respond in time. */
export class ControlTimeout extends StartFailure {}

/** The listening process closed the connection without a response, because it is exiting. */
export class ControlHangUp extends StartFailure {}

/** A JSON value, or an error message with an exit code. */
type ControlResponse =
  | { readonly reply: unknown }
  | { readonly failure: string; readonly exitCode: number }

/** The maximum size of a request, which may have certificates from the environment. */
const MAX_BYTES = 4 * 1024 * 1024
/** The idle timeout for a connection that has not sent a complete request yet. */
const IDLE_TIMEOUT_MS = 30_000
const NAMED_PIPE_PREFIX = '\\\\.\\pipe\\'
const NOT_LISTENING = new Set(['ENOENT', 'ECONNREFUSED', 'ENOTDIR', 'ENOTSOCK'])
const HUNG_UP = new Set(['ECONNRESET', 'EPIPE'])
const SANDBOX_ADVICE =
  `${sandboxAdvice('Unix sockets')} To start a broker inside it, use 'samsa run', or ` +
  "'samsa start' in the foreground."

/**
 * Listens for requests. Rejects with StartFailure if the socket cannot be created. Its message ends
 * with `adviceIfTaken`, or with `remedy` if the file system has no sockets.
 */
export async function serveRequests(
  { address, owner }: ControlChannel,
  handle: (request: unknown) => Promise<unknown>,
  adviceIfTaken: string,
  remedy = 'choose a --data-dir on a local disk',
): Promise<ControlServer> {
  const respond = async (text: string): Promise<ControlResponse> => {
    try {
      return { reply: await handle(JSON.parse(text)) }
    } catch (error) {
      if (error instanceof StartFailure) return { failure: error.message, exitCode: error.exitCode }
      return { failure: `The ${owner} failed: ${String(error)}`, exitCode: EXIT_FAILURE }
    }
  }
  const server = createServer((socket) => {
    let text = ''
    socket.on('error', () => undefined)
    socket.setTimeout(IDLE_TIMEOUT_MS, () => socket.destroy())
    socket.setEncoding('utf8')
    socket.on('data', (chunk: string) => {
      text += chunk
      if (text.length > MAX_BYTES) socket.destroy()
      else if (text.endsWith('\n')) {
        // Disable the idle timeout, because a request may run for a long time.
        socket.setTimeout(0)
        void respond(text).then((response) => socket.end(`${JSON.stringify(response)}\n`))
      }
    })
  })
  await new Promise<void>((resolve, reject) => {
    server.once('error', (error) => {
      const text = `Cannot listen for commands on ${address} (${codeOf(error)}).`
      const advice =
        codeOf(error) === 'EADDRINUSE'
          ? adviceIfTaken
          : `The file system may not support sockets, so ${remedy}.`
      // A file system without sockets fails with EPERM too.
      const message = isDenied(address, error)
        ? `${text} ${SANDBOX_ADVICE} If there is no sandbox, ${remedy}.`
        : `${text} ${advice}`
      reject(new StartFailure(message, EXIT_FAILURE, error))
    })
    server.listen(address, resolve)
  })
  restrictToOwner(address)
  if (address.startsWith(NAMED_PIPE_PREFIX)) {
    return { isReachable: () => true, close: () => void server.close() }
  }
  const own = inodeOf(address)
  return { isReachable: () => inodeOf(address) === own, close: () => close(server, address, own) }
}

/**
 * Closing a server deletes whichever file has its name. If the directory was recreated, that is the
 * socket of another process, which is moved aside meanwhile.
 */
function close(server: Server, address: string, own: bigint | undefined): void {
  const found = inodeOf(address)
  const aside = `${address}.${process.pid}`
  const isMoved = found !== undefined && found !== own && tryRename(address, aside)
  server.close()
  if (isMoved) tryRename(aside, address)
}

function tryRename(from: string, to: string): boolean {
  try {
    renameSync(from, to)
    return true
  } catch {
    // The other process has just removed its socket or the directory.
    return false
  }
}

function inodeOf(path: string): bigint | undefined {
  try {
    return lstatSync(path, { bigint: true }).ino
  } catch {
    // A command could not connect to it either.
    return undefined
  }
}

/** Lets only the owner connect. The umask often leaves a new socket file open to the group. */
function restrictToOwner(address: string): void {
  // Other users cannot write to a named pipe by default.
  if (address.startsWith(NAMED_PIPE_PREFIX)) return
  try {
    chmodSync(address, 0o600)
  } catch (error) {
    // Some file systems, such as a folder shared with a container, have no modes for sockets.
    if (codeOf(error) === '') throw error
  }
}

/**
 * Sends a request and returns the reply, or undefined if no process is listening. Rejects with
 * StartFailure if the request fails, and with ControlTimeout after `timeoutMs` (default: never).
 */
export function sendRequest(
  { address, owner }: ControlChannel,
  request: object,
  timeoutMs = 0,
): Promise<unknown> {
  return new Promise((resolve, reject) => {
    let text = ''
    const hangUp = (): void =>
      reject(new ControlHangUp(`The ${owner} exited before it responded to this command.`))
    const socket = connect(address)
    socket.setEncoding('utf8')
    socket.setTimeout(timeoutMs, () => {
      socket.destroy()
      reject(new ControlTimeout(`The ${owner} did not respond within ${timeoutMs / 1000} s.`))
    })
    socket.on('connect', () => socket.write(`${JSON.stringify(request)}\n`))
    socket.on('data', (chunk: string) => {
      text += chunk
    })
    socket.on('error', (error) => {
      if (NOT_LISTENING.has(codeOf(error))) return resolve(undefined)
      if (HUNG_UP.has(codeOf(error))) return hangUp()
      const message = isDenied(address, error)
        ? `Cannot open a Unix socket (EPERM), which the ${owner} needs. ${SANDBOX_ADVICE}`
        : `Cannot connect to the ${owner}: ${error.message}.`
      reject(new StartFailure(message, EXIT_FAILURE, error))
    })
    socket.on('end', () => {
      if (!text.endsWith('\n')) return hangUp()
      const response = JSON.parse(text) as ControlResponse
      if ('reply' in response) resolve(response.reply)
      else reject(new StartFailure(response.failure, response.exitCode))
    })
  })
}

/** False only if certainly no process listens. A process that is suspended still counts. */
export function mayBeListening({ address }: ControlChannel): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(address, () => {
      socket.destroy()
      resolve(true)
    })
    socket.on('error', (error) => resolve(!NOT_LISTENING.has(codeOf(error))))
  })
}

/** For a named pipe, EPERM means that it belongs to another user. */
function isDenied(address: string, error: Error): boolean {
  return codeOf(error) === 'EPERM' && !address.startsWith(NAMED_PIPE_PREFIX)
}
