// Tells whether a signal came from the terminal, which sends Ctrl-C and Ctrl-\ to a whole process
// group. Node does not report a signal's sender, so a shell in the same group serves as a witness.
import { spawn } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import tty from 'node:tty'
import { hasSignals } from './signals.ts'

export interface TerminalSignals {
  /** Call this after SIGINT or SIGQUIT. Resolves with whether the child processes have it too. */
  hasReachedGroup(): Promise<boolean>
  close(): void
}

/** Responds to each line, unless one of the signals has ended it. */
const WITNESS_SCRIPT = 'trap exit INT QUIT; while read line; do echo; done'

export function watchTerminalSignals(platform: NodeJS.Platform): TerminalSignals {
  const isOnTerminal = tty.isatty(0)
  if (isOnTerminal || !hasSignals(platform) || !hasControllingTerminal())
    return { hasReachedGroup: () => Promise.resolve(isOnTerminal), close: () => undefined }
  // With redirected input, the sender may be the terminal or a script.
  let witness = startWitness()
  return {
    hasReachedGroup() {
      const asked = witness
      witness = startWitness()
      return asked.finish()
    },
    close: () => void witness.finish(),
  }
}

function startWitness() {
  const shell = spawn('/bin/sh', ['-c', WITNESS_SCRIPT], { stdio: ['pipe', 'pipe', 'ignore'] })
  const wasSignalled = new Promise<boolean>((resolve) => {
    shell.stdout.once('data', () => resolve(false)).once('end', () => resolve(true))
    // Without a shell, a second signal is better than none.
    shell.once('error', () => resolve(false))
  })
  shell.stdin.on('error', () => undefined)
  return {
    finish(): Promise<boolean> {
      shell.stdin.end('\n')
      return wasSignalled
    },
  }
}

function hasControllingTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', 'r'))
    return true
  } catch {
    return false
  }
}
