// Looks up processes that are not children of this one: nodes left behind by a killed launcher, and
// Apache Kafka nodes. It reads /proc on Linux and runs `ps` on macOS. It finds nothing on Windows,
// where an in-place hand-over is not supported.
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { hasPosixTools } from './spawn.ts'

export interface ListedProcess {
  readonly pid: number
  /**
   * The command line. It is empty while the process is exiting, when it may still hold its files
   * and ports.
   */
  readonly words: readonly string[]
  readonly isPaused: boolean
}

const MAIN_CLASS = 'kafka.Kafka'

export function isApacheKafka(words: readonly string[]): boolean {
  return words.includes(MAIN_CLASS)
}

/**
 * Returns the properties file on Apache Kafka's command line, between the main class and any
 * overrides. The parts are joined, because `ps` splits a path at spaces.
 */
export function settingsArgument({ words }: ListedProcess): string {
  const rest = words.slice(words.indexOf(MAIN_CLASS) + 1)
  const end = rest.indexOf('--override')
  return (end < 0 ? rest : rest.slice(0, end)).join(' ')
}

export function apacheProcesses(): ListedProcess[] {
  if (process.platform !== 'linux')
    return fromPs(['-A']).filter(({ words }) => isApacheKafka(words))
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && isApacheKafka(wordsOf(Number(name))))
    .flatMap((name) => processOf(Number(name)) ?? [])
}

/**
 * The index of num_threads in /proc/PID/stat, counted from the state field that follows the name.
 */
const THREADS = 17

/**
 * Returns the process with this ID, or undefined if there is none. The ID may have been reused by
 * another program.
 */
export function processOf(pid: number): ListedProcess | undefined {
  if (process.platform !== 'linux') return fromPs(['-p', `${pid}`])[0]
  const stat = procFile(pid, 'stat')
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  // A zombie with other threads left still counts as running, because the main thread can become a
  // zombie before the last thread has closed the process's files.
  if (stat === '' || (fields[0] === 'Z' && Number(fields[THREADS]) <= 1)) return undefined
  return { pid, words: wordsOf(pid), isPaused: fields[0] === 'T' }
}

/**
 * Returns the working directory of a process, or that of the current process if it cannot be
 * determined.
 */
export function workingDirectoryOf(pid: number): string {
  try {
    return readlinkSync(`/proc/${pid}/cwd`)
  } catch {
    return process.cwd()
  }
}

function wordsOf(pid: number): string[] {
  return procFile(pid, 'cmdline').split('\0').slice(0, -1)
}

function procFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8')
  } catch {
    return ''
  }
}

/** The output limit is generous, because Java class paths are long. */
const MAX_PS_BYTES = 64 * 1024 * 1024

function fromPs(which: readonly string[]): ListedProcess[] {
  if (!hasPosixTools(process.platform)) return []
  const words = [...which, '-ww', '-o', 'pid=', '-o', 'stat=', '-o', 'args=']
  const printed = spawnSync('ps', words, { encoding: 'utf8', maxBuffer: MAX_PS_BYTES }).stdout
  return (printed ?? '').split('\n').flatMap((line) => {
    const [pid, state, ...rest] = line.trim().split(/ +/)
    if (state === undefined || state.startsWith('Z')) return []
    return [{ pid: Number(pid), words: rest, isPaused: state.startsWith('T') }]
  })
}
