// Ends a child process when this process dies without a chance to do so, as with SIGKILL.
import { type ChildProcess, spawn } from 'node:child_process'
import { hasSignals } from './signals.ts'

/** bash delays its traps while a command runs, so the descendants need the signal too. */
const KILL_TREE_SCRIPT =
  'end() { set -- $1 $(pgrep -P $1); kill $1; shift; for p; do end $p; done; }'

/**
 * Starts a guard that reads a pipe from this process, and sends SIGTERM to the child when that pipe
 * closes. On Windows, Node.js already ends the children of a process together with it.
 */
export function terminateOnParentExit(child: ChildProcess, platform: NodeJS.Platform): void {
  if (child.pid === undefined || !hasSignals(platform)) return
  const guard = spawn('/bin/sh', ['-c', `${KILL_TREE_SCRIPT}; read line; end ${child.pid}`], {
    stdio: ['pipe', 'ignore', 'ignore'],
    // Ctrl-C must not reach the guard.
    detached: true,
  })
  // On a system without a shell, the child runs unguarded.
  guard.on('error', () => undefined)
  child.once('exit', () => guard.kill('SIGKILL'))
}
