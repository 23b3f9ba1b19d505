// The processes of this machine, for those that are no children of this one: nodes that a killed
// launcher has left, and nodes of Apache Kafka. Reads /proc on Linux and asks `ps` on macOS.
// Finds nothing on Windows, where no node is handed over to Apache Kafka.
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { hasPosixTools } from '../platform/spawn.ts'

export interface ListedProcess {
  readonly pid: number
  /** Its command line. Empty while it ends, when it may still hold its files and ports. */
  readonly words: readonly string[]
  readonly isPaused: boolean
}

const MAIN_CLASS = 'kafka.Kafka'

export function isApacheKafka(words: readonly string[]): boolean {
  return words.includes(MAIN_CLASS)
}

/** What follows the main class: the settings file, then any overrides. `ps` splits a path at its
 * spaces, so that they are joined here. */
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

/** Places in /proc/PID/stat, counted from the state behind the name. */
const THREADS = 17

/** undefined when it has ended. Another program may have the pid now. */
export function processOf(pid: number): ListedProcess | undefined {
  if (process.platform !== 'linux') return fromPs(['-p', `${pid}`])[0]
  const stat = procFile(pid, 'stat')
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  // The first thread is a zombie before the last one has closed the files.
  if (stat === '' || (fields[0] === 'Z' && Number(fields[THREADS]) <= 1)) return undefined
  return { pid, words: wordsOf(pid), isPaused: fields[0] === 'T' }
}

/** That of this process where the system does not tell. */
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

/** Class paths are long. */
const MOST_PS_BYTES = 64 * 1024 * 1024

function fromPs(which: readonly string[]): ListedProcess[] {
  if (!hasPosixTools(process.platform)) return []
  const words = [...which, '-ww', '-o', 'pid=', '-o', 'stat=', '-o', 'args=']
  const printed = spawnSync('ps', words, { encoding: 'utf8', maxBuffer: MOST_PS_BYTES }).stdout
  return (printed ?? '').split('\n').flatMap((line) => {
    const [pid, state, ...rest] = line.trim().split(/ +/)
    if (state === undefined || state.startsWith('Z')) return []
    return [{ pid: Number(pid), words: rest, isPaused: state.startsWith('T') }]
  })
}
