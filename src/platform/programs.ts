// Finds the local process that opened a TCP connection, and its ancestors. It reads /proc on Linux
// and runs lsof and ps elsewhere. Processes that are not visible, such as those in a container, are
// not found.
import { execFile } from 'node:child_process'
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { type as systemType } from 'node:os'
import process from 'node:process'
import { setImmediate as nextTick } from 'node:timers/promises'
import { hasPosixTools } from './spawn.ts'

export interface Program {
  readonly pid: number
  /** The start time, which distinguishes the process from a later one with the same pid. */
  readonly startTime: string
  readonly parent: number
  /** The command line, joined with spaces. */
  readonly command: string
  /** The separate words of the command line. Only Linux reports them. */
  readonly words?: readonly string[]
}

export interface Holder extends Program {
  /** The working directory. */
  readonly directory: string
}

export interface Connection {
  /** The client's port. */
  readonly from: number
  /** The server's port. */
  readonly to: number
}

export interface Programs {
  /**
   * Returns the process that holds the connection, then its parent, and so on, stopping before this
   * process. The list is empty if the holder is unknown.
   */
  behind(connection: Connection): Promise<readonly Program[]>
  isRunning(program: Program): Promise<boolean>
  /** Returns the process that listens on a TCP port, if exactly one visible process does. */
  listeningOn?(port: number): Promise<Program | undefined>
}

export function localPrograms(): Programs {
  return process.platform === 'linux' ? new LinuxPrograms() : new ListedPrograms()
}

/** Lists the visible processes of this machine. The list is empty on Windows. */
export async function allPrograms(): Promise<readonly Program[]> {
  if (process.platform !== 'linux') {
    return [...programsIn(await toolOutput('ps', ['-A', '-o', PS_COLUMNS])).values()]
  }
  return linuxPids().flatMap((pid) => linuxProgram(pid) ?? [])
}

/**
 * Returns the process that holds each connection, with one search for all of them. A worker of
 * Python's multiprocessing counts as its parent, because its own command line says nothing.
 */
export function holdersOf(connections: readonly Connection[]): Promise<(Holder | undefined)[]> {
  return process.platform === 'linux' ? linuxHolders(connections) : listedHolders(connections)
}

/** Whether the process leads its own session, as a daemon does to outlive its terminal. */
export async function isSessionLeader({ pid }: Program): Promise<boolean> {
  if (process.platform === 'linux') return Number(statFields(pid)?.[3]) === pid
  return (await toolOutput('ps', ['-o', 'stat=', '-p', String(pid)])).includes('s')
}

/** A zombie has exited, although its parent has not collected the exit code yet. */
export function isRunningOnLinux({ pid, startTime }: Program): boolean {
  return statFields(pid)?.[0] !== 'Z' && statOf(pid)?.startTime === startTime
}

class LinuxPrograms implements Programs {
  /**
   * Processes that have held a connection before. They are checked first, because most clients open
   * several.
   */
  readonly #knownPids = new Set<number>()

  behind(connection: Connection): Promise<readonly Program[]> {
    const [socket] = socketsOf([connection])
    if (socket === undefined || holdsSocket(process.pid, socket)) return Promise.resolve([])
    const holder =
      [...this.#knownPids].find((pid) => holdsSocket(pid, socket)) ?? this.#find(socket)
    return Promise.resolve(holder === undefined ? [] : withAncestors(holder, linuxProgram))
  }

  isRunning(program: Program): Promise<boolean> {
    return Promise.resolve(isRunningOnLinux(program))
  }

  listeningOn(port: number): Promise<Program | undefined> {
    // The state 0A is LISTEN.
    const line = new RegExp(`:${hexPort(port)} 0+:0000 0A(?: +\\S+){4} +\\d+ +(\\d+) `, 'g')
    const sockets = TCP_TABLES.flatMap((table) => [...(textOf(table) ?? '').matchAll(line)])
    const pid = solePid(sockets.map(([, inode]) => this.#find(`socket:[${inode}]`)))
    return Promise.resolve(pid === undefined ? undefined : linuxProgram(pid))
  }

  /**
   * Finds the process that holds the socket. Descendants of this process are searched first,
   * because any other holder is rare, such as a build daemon that runs tests.
   */
  #find(socket: string): number | undefined {
    const parents = new Map(linuxPids().map((pid) => [pid, statOf(pid)?.parent ?? 0]))
    const isOurs = (pid: number): boolean => {
      for (let one = pid; one > 1; one = parents.get(one) ?? 0) if (one === process.pid) return true
      return false
    }
    const pids = [...parents.keys()].filter((pid) => pid !== process.pid).reverse()
    const ours = pids.filter(isOurs)
    const found =
      ours.find((pid) => holdsSocket(pid, socket)) ??
      pids.find((pid) => !ours.includes(pid) && holdsSocket(pid, socket))
    if (found !== undefined) this.#knownPids.add(found)
    return found
  }
}

const TCP_TABLES = ['/proc/net/tcp', '/proc/net/tcp6']

function hexPort(port: number): string {
  return port.toString(16).toUpperCase().padStart(4, '0')
}

/** Several processes can listen on one port, at different addresses. None is blamed then. */
function solePid(pids: readonly (number | undefined)[]): number | undefined {
  return new Set(pids).size === 1 ? pids[0] : undefined
}

/** Returns the sockets' names in /proc/PID/fd, such as `socket:[12345]`. */
function socketsOf(connections: readonly Connection[]): (string | undefined)[] {
  // The columns are addresses, state, queues, timer, retransmits, user, timeout and inode.
  const line = /:(\w{4}) \w+:(\w{4})(?: +\S+){4} +(\d+) +\d+ +([1-9]\d*) /g
  const keys = connections.map(({ from, to }) => hexPort(from) + hexPort(to))
  const uid = process.geteuid?.()
  const names = new Map<string, string | undefined>()
  for (const table of TCP_TABLES) {
    if (keys.every((key) => names.has(key))) break
    for (const [, from, to, user, inode] of (textOf(table) ?? '').matchAll(line)) {
      // A search for another user's socket would read all processes, and fail.
      names.set(from! + to!, uid === 0 || uid === Number(user) ? `socket:[${inode}]` : undefined)
    }
  }
  return keys.map((key) => names.get(key))
}

async function linuxHolders(connections: readonly Connection[]): Promise<(Holder | undefined)[]> {
  const sockets = socketsOf(connections)
  const missing = new Set(sockets.filter((socket) => socket !== undefined))
  const holders = new Map<string | undefined, Holder | undefined>()
  // Clients are usually among the newest processes.
  for (const pid of linuxPids().sort((one, other) => other - one)) {
    if (missing.size === 0) break
    if (pid === process.pid) continue
    const held = openFilesOf(pid).filter((file) => missing.delete(file))
    const holder = held.length === 0 ? undefined : linuxHolder(pid)
    for (const socket of held) holders.set(socket, holder)
    await nextTick()
  }
  return sockets.map((socket) => holders.get(socket))
}

function linuxHolder(pid: number): Holder | undefined {
  const isInContainer = targetOf(`/proc/${pid}/ns/pid`) !== targetOf('/proc/self/ns/pid')
  return isInContainer ? undefined : holderOf(pid, linuxProgram, targetOf(`/proc/${pid}/cwd`))
}

function holderOf(
  pid: number,
  programOf: (pid: number) => Program | undefined,
  directory: string | undefined,
): Holder | undefined {
  const program = withAncestors(pid, programOf).find(
    (one) => !one.command.includes(' -c from multiprocessing.'),
  )
  return program && directory ? { ...program, directory } : undefined
}

function linuxPids(): number[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map(Number)
}

function holdsSocket(pid: number, socket: string): boolean {
  return openFilesOf(pid).includes(socket)
}

function openFilesOf(pid: number): string[] {
  const folder = `/proc/${pid}/fd`
  try {
    return readdirSync(folder).flatMap((name) => targetOf(`${folder}/${name}`) ?? [])
  } catch {
    // The process has exited or belongs to another user.
    return []
  }
}

function targetOf(link: string): string | undefined {
  try {
    return readlinkSync(link)
  } catch {
    return undefined
  }
}

function linuxProgram(pid: number): Program | undefined {
  const stat = statOf(pid)
  const words = textOf(`/proc/${pid}/cmdline`)?.replace(/\0+$/, '').split('\0')
  if (stat === undefined || words === undefined) return undefined
  return { pid, ...stat, words, command: words.join(' ').trim() }
}

function statOf(pid: number): { readonly parent: number; readonly startTime: string } | undefined {
  const fields = statFields(pid)
  return fields && { parent: Number(fields[1]), startTime: fields[19]! }
}

function statFields(pid: number): string[] | undefined {
  const text = textOf(`/proc/${pid}/stat`)
  if (text === undefined) return undefined
  // Skip the process name, which may itself contain spaces and parentheses.
  return text.slice(text.lastIndexOf(')') + 2).split(' ')
}

function textOf(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return undefined
  }
}

/** The implementation for systems other than Linux, such as macOS. It finds nothing on Windows. */
class ListedPrograms implements Programs {
  async behind({ from, to }: Connection): Promise<readonly Program[]> {
    const files = await toolOutput('lsof', ['-nP', `-iTCP:${from}`, '-Fpn'])
    const pid = holderIn(files, { from, to })
    if (pid === undefined) return []
    const programs = programsIn(await toolOutput('ps', ['-A', '-o', PS_COLUMNS]))
    return withAncestors(pid, (one) => programs.get(one))
  }

  async isRunning({ pid, startTime }: Program): Promise<boolean> {
    const found = programsIn(await toolOutput('ps', ['-o', PS_COLUMNS, '-p', String(pid)]))
    return found.get(pid)?.startTime === startTime
  }

  async listeningOn(port: number): Promise<Program | undefined> {
    const pids = await toolOutput('lsof', ['-nP', `-iTCP:${port}`, '-sTCP:LISTEN', '-t'])
    const pid = solePid(pids.match(/\d+/g)?.map(Number) ?? [])
    if (pid === undefined) return undefined
    return programsIn(await toolOutput('ps', ['-o', PS_COLUMNS, '-p', String(pid)])).get(pid)
  }
}

/** Uses lsof and ps. It finds nothing on Windows. */
async function listedHolders(connections: readonly Connection[]): Promise<(Holder | undefined)[]> {
  const ports = new Set(connections.map(({ to }) => `-iTCP:${to}`))
  const files = await toolOutput('lsof', ['-nP', ...ports, '-Fpn'])
  const pids = connections.map((connection) => holderIn(files, connection))
  const found = [...new Set(pids.filter((pid) => pid !== undefined))]
  const holders = new Map<number | undefined, Holder | undefined>()
  if (found.length > 0) {
    const programs = programsIn(await toolOutput('ps', ['-A', '-ww', '-o', PS_COLUMNS]))
    const folders = await toolOutput('lsof', ['-a', '-d', 'cwd', '-p', found.join(), '-Fpn'])
    for (const [, pid, directory] of folders.matchAll(/^p(\d+)\n(?:f.*\n)?n(.*)/gm)) {
      holders.set(
        Number(pid),
        holderOf(Number(pid), (one) => programs.get(one), directory),
      )
    }
  }
  return pids.map((pid) => holders.get(pid))
}

/** lsof can hang on a network file system that does not respond. */
const TOOL_TIMEOUT_MS = 15_000
const PS_COLUMNS = 'pid=,ppid=,lstart=,command='

/**
 * Returns the ID of the process that holds the client side of the connection. `text` is the output
 * of lsof, which lists a process and then its files: p123, f7, n127.0.0.1:50000->127.0.0.1:9092.
 */
export function holderIn(text: string, { from, to }: Connection): number | undefined {
  const at = text.search(new RegExp(`:${from}->.*:${to}$`, 'm'))
  return at < 0
    ? undefined
    : Number.parseInt(text.slice(text.lastIndexOf('\np', at) + 1).slice(1), 10)
}

export function programsIn(text: string): ReadonlyMap<number, Program> {
  // The start time consists of five words, such as Mon Dec 21 00:12:54 2026.
  const lines = text.matchAll(/^ *(\d+) +(\d+) +((?:\S+ +){4}\S+) +(.*)$/gm)
  return new Map(
    Array.from(lines, ([, pid, parent, startTime, command]) => [
      Number(pid),
      { pid: Number(pid), parent: Number(parent), startTime: startTime!, command: command!.trim() },
    ]),
  )
}

/** Returns the tool's output, or '' on Windows or if the tool is not installed. */
function toolOutput(program: string, words: readonly string[]): Promise<string> {
  if (!hasPosixTools(process.platform)) return Promise.resolve('')
  // In the C locale, lsof and ps escape the non-ASCII characters of paths. Dates need that locale.
  const utf8 = systemType() === 'Darwin' ? 'UTF-8' : 'C.UTF-8'
  return new Promise((resolve) => {
    const options = {
      env: { PATH: process.env['PATH'], LC_CTYPE: utf8 },
      maxBuffer: 64 * 1024 * 1024,
      timeout: TOOL_TIMEOUT_MS,
    }
    execFile(program, words, options, (_, text) => resolve(text))
  })
}

function withAncestors(pid: number, programOf: (pid: number) => Program | undefined): Program[] {
  const found: Program[] = []
  for (let one = programOf(pid); one !== undefined; one = programOf(one.parent)) {
    if (found.includes(one) || one.pid === process.pid) break
    found.push(one)
  }
  return found
}
