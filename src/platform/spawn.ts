// Starts child processes and hides the differences between platforms.
import { type ChildProcess, spawn, type SpawnOptions } from 'node:child_process'

export type SpawnCommand = (words: readonly string[], options: SpawnOptions) => ChildProcess

/** Returns a function that starts a user's command with its arguments unchanged. On Windows `npm`
 * and `gradlew` are batch files, which only cmd.exe can run. The function throws if an argument
 * for cmd.exe contains a line break. */
export async function commandSpawner(platform: NodeJS.Platform): Promise<SpawnCommand> {
  if (platform !== 'win32') return ([program, ...args], options) => spawn(program!, args, options)
  const windows = await import('./bundled-cross-spawn.ts')
  return ([program = '', ...args], options) => {
    // `samsa run -- "npm run build && npm test"` is a whole command line for cmd.exe.
    const isLine = args.length === 0 && /\s/.test(program) && !windows.isProgram(program)
    if (isLine) return spawn(program, { ...options, shell: true })
    return windows.spawn(program, args, options)
  }
}

/** Options for a process that does not receive the Ctrl-C of this terminal and has no window. */
export const IN_BACKGROUND = { detached: true, windowsHide: true } as const

/** The program that opens a URL in the default browser. */
export function browserOpener(platform: NodeJS.Platform): string {
  if (platform === 'win32') return 'explorer'
  return platform === 'darwin' ? 'open' : 'xdg-open'
}

/** Whether the platform has `sh`, `ps` and `lsof`. Git for Windows may put programs with these
 * names on the PATH, but they do not see native processes. */
export function hasPosixTools(platform: NodeJS.Platform): boolean {
  return platform !== 'win32'
}
