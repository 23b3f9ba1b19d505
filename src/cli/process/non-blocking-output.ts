// Writes to standard output or standard error without blocking. Node's own streams block the whole
// process while a terminal is paused, or while nobody reads a pseudo-terminal.
//
// On Windows, and on another user's terminal, a second Node process writes to the terminal.
//
// A paused terminal can still block the process under Bun and Deno. So can an unread pipe that
// another process shares and makes blocking, unless it is a real pipe on Linux. Node's `spawn`
// creates sockets instead.
//
// At exit, Samsa waits one to two seconds for a stalled reader. A failed start, `samsa run`,
// `samsa mirror` and `samsa cluster start --json` wait until SIGTERM.
import { type ChildProcess, spawn } from 'node:child_process'
import { constants, fstatSync, openSync } from 'node:fs'
import { Socket } from 'node:net'
import process from 'node:process'
import tty from 'node:tty'

/** Node has no public way to read or change whether a stream blocks. */
interface WithHandle {
  readonly _handle?: { readonly fd?: number; setBlocking?(on: boolean): void }
}

/**
 * Returns a stream that writes to the same place, and buffers what is not accepted at once. If a
 * second process does the writing, this one waits for it at exit, until `mayAbandon` returns true.
 */
export function withoutBlocking(
  stream: typeof process.stdout | typeof process.stderr,
  mayAbandon: () => boolean,
): Socket {
  const { fd } = stream
  if ('bun' in process.versions || 'deno' in process.versions) return stream
  if (!stream.isTTY && process.platform === 'win32' && stream instanceof Socket) {
    // Node makes the pipe blocking, and also hides the socket's methods behind a synchronous write.
    ;(stream as WithHandle)._handle?.setBlocking?.(false)
    for (const method of ['_write', '_writev']) Reflect.deleteProperty(stream, method)
  }
  if (!stream.isTTY) return (stream.writableLength === 0 && reopenedPipe(fd)) || stream
  // Node opens the terminal again for each stream, if it may. Otherwise the stream shares its flags
  // with the shell, and they must not change.
  const isReopened = (one: WithHandle): boolean => (one._handle?.fd ?? -1) > 2
  if (!isReopened(stream as WithHandle)) return relayTo(fd, mayAbandon) ?? stream
  const own: tty.WriteStream & WithHandle = new tty.WriteStream(fd)
  // The newest stream also replaces `fd`, which child processes inherit and expect to block.
  new tty.WriteStream(fd).destroy()
  own._handle?.setBlocking?.(false)
  return own.on('error', () => undefined)
}

/** Any process that shares a pipe can make it block. On Linux, a reopened one has its own flags. */
function reopenedPipe(fd: number): Socket | undefined {
  try {
    if (process.platform !== 'linux' || !fstatSync(fd).isFIFO()) return undefined
    const own = openSync(`/proc/self/fd/${fd}`, constants.O_WRONLY | constants.O_NONBLOCK)
    return new Socket({ fd: own, readable: false }).on('error', () => undefined)
  } catch {
    // The reader has exited, or the pipe belongs to another user.
    return undefined
  }
}

/** SIGKILL keeps Node from restoring terminal settings that the shell may have changed since. */
const RELAY = `
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGBREAK']) process.on(signal, () => {})
  const exit = () => process.kill(process.pid, 'SIGKILL')
  process.stdin.on('end', () => process.stdout.write('', exit)).pipe(process.stdout.on('error', exit))`
const RELAY_EXIT_TIMEOUT_MS = 2000

/**
 * Starts a process that blocks in place of this one, and exits when it has written its input.
 * Returns undefined if no process can be started.
 */
function relayTo(fd: number, mayAbandon: () => boolean): Socket | undefined {
  const env = { ...process.env, NODE_OPTIONS: '' }
  let relay: ChildProcess
  try {
    relay = spawn(process.execPath, ['-e', RELAY], { stdio: ['pipe', fd, 'ignore'], env })
  } catch {
    return undefined
  }
  relay.on('error', () => undefined).unref()
  if (relay.pid === undefined) return undefined
  const input = (relay.stdin as Socket).on('error', () => undefined).unref()
  process.once('beforeExit', () => {
    if (!input.writable) return
    input.end()
    const wait = setInterval(() => mayAbandon() && relay.kill('SIGKILL'), RELAY_EXIT_TIMEOUT_MS)
    relay.once('exit', () => clearInterval(wait))
  })
  process.once('exit', () => input.writableLength > 0 && relay.kill('SIGKILL'))
  return input
}
