// Stops, pauses and resumes other processes. Windows has no signals, and `kill` terminates a
// process whatever the signal's name. There, the launcher sends SIGTERM and SIGSTOP to a cluster
// node as IPC messages. The node pauses by blocking on a read of its standard input, and the
// launcher emulates SIGCONT by writing to that input.
import type { ChildProcess } from 'node:child_process'
import { readSync } from 'node:fs'
import { codeOf } from '../../storage/fs/fs-error.ts'

export type NodeSignal = 'SIGTERM' | 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'

export function hasSignals(platform: NodeJS.Platform): boolean {
  return platform !== 'win32'
}

/** Sends a signal to a process. Does nothing if the process has exited. */
export function signalTo(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch {
    // The process has just exited.
  }
}

export function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}

/** Replaces `child.kill`, which under Deno ignores every signal after the first. */
export function signalChild(child: ChildProcess, signal: NodeJS.Signals): void {
  // After the exit another process may have the pid.
  const isRunning = child.exitCode === null && child.signalCode === null
  if (child.pid !== undefined && isRunning) signalTo(child.pid, signal)
}

/** Keeps this process alive through the signals that end a foreground command, and passes them
 * to `forward`, except on Windows. Returns a function that removes the handlers. */
export function forwardSignals(
  platform: NodeJS.Platform,
  source: Pick<NodeJS.EventEmitter, 'on' | 'off'>,
  forward: (name: NodeJS.Signals) => void,
): () => void {
  const names: readonly NodeJS.Signals[] = hasSignals(platform)
    ? ['SIGINT', 'SIGTERM', 'SIGHUP']
    : ['SIGINT', 'SIGBREAK', 'SIGHUP']
  const handlers = names.map((name) => {
    const handler = (): void => {
      // A Windows console sends all of its events to every attached process.
      if (hasSignals(platform)) forward(name)
    }
    source.on(name, handler)
    return { name, handler }
  })
  return () => {
    for (const { name, handler } of handlers) source.off(name, handler)
  }
}

/** The standard input with which a cluster node must be started. */
export function nodeInput(platform: NodeJS.Platform): 'ignore' | 'pipe' {
  return hasSignals(platform) ? 'ignore' : 'pipe'
}

/**
 * Returns the function with which the launcher signals a node. The node must have been spawned with
 * an IPC channel and with the standard input that `nodeInput` returns.
 */
export function nodeSignaller(
  platform: NodeJS.Platform,
  node: ChildProcess,
): (signal: NodeSignal) => void {
  if (hasSignals(platform)) return (signal) => signalChild(node, signal)
  // A write fails only if the node has exited, which its 'exit' event reports.
  const ignore = (): void => undefined
  node.stdin?.on('error', ignore)
  return (signal) => {
    if (signal === 'SIGKILL') node.kill(signal)
    else if (signal === 'SIGCONT') node.stdin?.write('\n')
    else if (node.connected) node.send({ signal }, ignore)
  }
}

/** The node's side of `nodeSignaller`. Resolves when the launcher sends SIGTERM as a message. */
export function launcherSignal(platform: NodeJS.Platform): Promise<string> {
  return new Promise((resolve) => {
    if (hasSignals(platform)) return
    process.on('message', (message) => {
      if (typeof message !== 'object' || message === null || !('signal' in message)) return
      if (message.signal === 'SIGSTOP') blockUntilResumed()
      else if (message.signal === 'SIGTERM') resolve('SIGTERM')
    })
  })
}

const INPUT_POLL_MS = 20

/**
 * Blocks this process until the launcher writes to its standard input. Also returns when the
 * launcher exits, so that no paused node is left behind.
 */
function blockUntilResumed(): void {
  for (;;) {
    try {
      readSync(0, Buffer.alloc(1))
      return
    } catch (error) {
      // Windows reports a closed pipe as an error. EAGAIN means that the pipe is non-blocking.
      if (codeOf(error) !== 'EAGAIN') return
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, INPUT_POLL_MS)
    }
  }
}
