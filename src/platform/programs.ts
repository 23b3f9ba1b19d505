// Finds the local process that opened a TCP connection, and its ancestors. It reads /proc on Linux
// and runs lsof and ps elsewhere. Processes that are not visible, such as those in a container, are
// not found.
import { execFile } from 'node:child_process'
import { promises, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import type { Socket } from 'node:net'
import { type as systemType } from 'node:os'
import process from 'node:process'
import { systemClock, yieldToEventLoop } from '../../base/clock.ts'
import { isAlive } from './signals.ts'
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
  /** Whether the client is still connected or has sent a request, so that it must be found. */
  readonly isOpen?: () => boolean
}

export interface Programs {
  /** Whether `behind` runs lsof, which can be slow or missing. */
  readonly usesLsof?: boolean
  /**
   * Returns the process that holds the connection, then its parent, and so on, stopping before this
   * process. The list is empty if the holder is unknown. Rejects if lsof or ps fails, or omits the
   * holder of an open connection, as in a sandbox.
   */
  behind(connection: Connection): Promise<readonly Program[]>
  isRunning(program: Program): Promise<boolean>
  /** Returns the process that listens on a TCP port, if exactly one visible process does. */
  listeningOn?(port: number): Promise<Program | undefined>
}

export function localPrograms(): Programs {
  const isLinux = process.platform === 'linux'
  return {
    usesLsof: !isLinux && hasPosixTools(process.platform),
    behind: async (connection) => (await programsBehind([connection]))[0]!,
    isRunning: async (program) => {
      const listed = isLinux ? undefined : await listedProgram(program.pid)
      return listed === undefined ? isRunning(program) : listed.startTime === program.startTime
    },
    listeningOn: isLinux ? linuxListener : listedListener,
  }
}

/** Lists the visible processes of this machine. The list is empty on Windows. */
export async function allPrograms(): Promise<readonly Program[]> {
  if (process.platform !== 'linux') {
    return [...programsIn(await toolOutput('ps', ['-A', '-o', PS_COLUMNS])).values()]
  }
  return linuxPids().flatMap((pid) => linuxProgram(pid) ?? [])
}

/**
 * Like `Programs.behind`, with one search for all connections. It does not block the thread, and
 * its tools do not keep this process alive.
 */
export async function programsBehind(connections: readonly Connection[]): Promise<Program[][]> {
  if (process.platform === 'linux') return linuxHolders(await socketsOf(connections))
  if (connections.length === 0 || !hasPosixTools(process.platform)) return connections.map(() => [])
  if (waitingPorts.size === 0)
    lastListing = Promise.allSettled([lastListing]).then(listWaitingPorts)
  for (const { to } of connections) waitingPorts.add(to)
  const { files, programs } = await lastListing!
  return connections.map((connection) => {
    const holder = holderIn(files, connection)
    const isListed = holder !== undefined && (holder === process.pid || programs.has(holder))
    if (isListed) return withAncestors(holder, (pid) => programs.get(pid))
    if (connection.isOpen?.() !== true) return []
    throw new Error(`${holder === undefined ? 'lsof' : 'ps'} does not list the process of a client`)
  })
}

/**
 * Each run of lsof reads the files of all processes, so only one runs at a time. It may miss the
 * connections that arrive meanwhile, which share the next run. These are their server ports.
 */
const waitingPorts = new Set<number>()
let lastListing: ReturnType<typeof listWaitingPorts> | undefined

async function listWaitingPorts() {
  const ports = Array.from(waitingPorts, (port) => `-iTCP:${port}`)
  waitingPorts.clear()
  const files = await listing('lsof', ['-nP', ...ports, '-Fpn'])
  const hasOthers = files.match(/^p\d+$/gm)?.some((line) => line !== `p${process.pid}`)
  const text = hasOthers ? await listing('ps', ['-A', '-ww', '-o', PS_COLUMNS]) : ''
  return { files, programs: programsIn(text) }
}

/** Rejects if the tool prints nothing, because a working one lists at least this process. */
async function listing(program: string, words: readonly string[]): Promise<string> {
  const text = await toolOutput(program, words, true)
  if (text === '') throw new Error(`${program} is missing or has listed no processes`)
  return text
}

/**
 * Returns the process that holds each connection, with its directory. A worker of Python's
 * multiprocessing counts as its parent, because its own command line says nothing.
 */
export async function holdersOf(
  connections: readonly Connection[],
): Promise<(Holder | undefined)[]> {
  const found = await programsBehind(connections).catch(() => connections.map((): Program[] => []))
  const pids = [...new Set(found.flatMap(([holder]) => holder?.pid ?? []))]
  const holders = new Map<number | undefined, Holder>()
  for (const [pid, directory] of await directoriesOf(pids)) {
    const program = found
      .find(([holder]) => holder?.pid === pid)
      ?.find(({ command }) => !command.includes(' -c from multiprocessing.'))
    if (program && directory) holders.set(pid, { ...program, directory })
  }
  return found.map(([holder]) => holders.get(holder?.pid))
}

/** Omits the processes in containers, whose paths mean nothing here. */
async function directoriesOf(pids: readonly number[]): Promise<[number, string | undefined][]> {
  if (process.platform === 'linux' || pids.length === 0) {
    return pids
      .filter((pid) => targetOf(`/proc/${pid}/ns/pid`) === targetOf('/proc/self/ns/pid'))
      .map((pid) => [pid, targetOf(`/proc/${pid}/cwd`)])
  }
  const text = await toolOutput('lsof', ['-a', '-d', 'cwd', '-p', pids.join(), '-Fpn'])
  const entries = text.matchAll(/^p(\d+)\n(?:f.*\n)?n(.*)/gm)
  return Array.from(entries, ([, pid, directory]) => [Number(pid), directory])
}

/** Whether the process leads its own session, as a daemon does to outlive its terminal. */
export async function isSessionLeader({ pid }: Program): Promise<boolean> {
  if (process.platform === 'linux') return Number(statFields(pid)?.[3]) === pid
  return (await toolOutput('ps', ['-o', 'stat=', '-p', String(pid)])).includes('s')
}

/** A quick check. Only on Linux does it recognize a zombie, or a new process with the same pid. */
export function isRunning({ pid, startTime }: Program): boolean {
  if (process.platform !== 'linux') return isAlive(pid)
  return statFields(pid)?.[0] !== 'Z' && statOf(pid)?.startTime === startTime
}

async function linuxListener(port: number): Promise<Program | undefined> {
  // The state 0A is LISTEN.
  const line = new RegExp(`:${hexPort(port)} 0+:0000 0A(?: +\\S+){4} +\\d+ +(\\d+) `, 'g')
  const sockets = TCP_TABLES.flatMap((table) => [...(textOf(table) ?? '').matchAll(line)])
  const found = await linuxHolders(sockets.map(([, inode]) => `socket:[${inode}]`))
  return solePid(found.map(([holder]) => holder?.pid)) === undefined ? undefined : found[0]![0]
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
async function socketsOf(connections: readonly Connection[]): Promise<(string | undefined)[]> {
  // The columns are addresses, state, queues, timer, retransmits, user, timeout and inode.
  const line = /:(\w{4}) \w+:(\w{4})(?: +\S+){4} +(\d+) +\d+ +([1-9]\d*) /g
  const keys = connections.map(({ from, to }) => hexPort(from) + hexPort(to))
  const uid = process.geteuid?.()
  const names = new Map<string, string | undefined>()
  for (const table of TCP_TABLES) {
    if (keys.every((key) => names.has(key))) break
    const text = await promises.readFile(table, 'utf8').catch(() => '')
    for (const [, from, to, user, inode] of text.matchAll(line)) {
      // A search for another user's socket would read all processes, and fail.
      names.set(from! + to!, uid === 0 || uid === Number(user) ? `socket:[${inode}]` : undefined)
    }
  }
  return keys.map((key) => names.get(key))
}

const FILES_PER_TICK = 200
const MAX_RECENT_HOLDERS = 16
/** Only orders the search. All callers share it, because they ask about the same clients. */
let recentHolders: readonly number[] = []
/** Searches take turns, so that each one starts with the holders that the last one has found. */
let lastSearch: Promise<Program[][]> | undefined

/** Returns the holder of each socket, followed by its ancestors. */
function linuxHolders(sockets: readonly (string | undefined)[]): Promise<Program[][]> {
  const search = () => searchProcesses(sockets)
  return (lastSearch = lastSearch?.then(search, search) ?? search())
}

async function searchProcesses(sockets: readonly (string | undefined)[]): Promise<Program[][]> {
  const missing = new Set(sockets.filter((socket) => socket !== undefined))
  const holders = new Map<string | undefined, Program[]>()
  const clock = systemClock()
  let count = 0
  // A client is usually the test that has started the broker, a known client, or a new process.
  const newest = linuxPids().sort((one, other) => other - one)
  for (const pid of new Set([process.pid, process.ppid, ...recentHolders, ...newest])) {
    if (missing.size === 0) break
    let programs: Program[] | undefined
    for (const descriptor of descriptorsOf(pid)) {
      if (++count % FILES_PER_TICK === 0) await yieldToEventLoop(clock)
      const file = targetOf(`/proc/${pid}/fd/${descriptor}`) ?? ''
      if (missing.delete(file)) holders.set(file, (programs ??= withAncestors(pid, linuxProgram)))
    }
    if (programs) recentHolders = [...new Set([pid, ...recentHolders])].slice(0, MAX_RECENT_HOLDERS)
  }
  return sockets.map((socket) => holders.get(socket) ?? [])
}

function linuxPids(): number[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map(Number)
}

function descriptorsOf(pid: number): string[] {
  try {
    return readdirSync(`/proc/${pid}/fd`)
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

export function textOf(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return undefined
  }
}

async function listedListener(port: number): Promise<Program | undefined> {
  const pids = await toolOutput('lsof', ['-nP', `-iTCP:${port}`, '-sTCP:LISTEN', '-t'])
  const pid = solePid(pids.match(/\d+/g)?.map(Number) ?? [])
  return pid === undefined ? undefined : listedProgram(pid)
}

async function listedProgram(pid: number): Promise<Program | undefined> {
  return programsIn(await toolOutput('ps', ['-o', PS_COLUMNS, '-p', String(pid)])).get(pid)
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

/** Returns the tool's output, or '' on Windows or if the tool is not installed or not allowed. */
function toolOutput(
  program: string,
  words: readonly string[],
  inBackground = false,
): Promise<string> {
  if (!hasPosixTools(process.platform)) return Promise.resolve('')
  // In the C locale, lsof and ps escape the non-ASCII characters of paths. Dates need that locale.
  const utf8 = systemType() === 'Darwin' ? 'UTF-8' : 'C.UTF-8'
  return new Promise<string>((resolve) => {
    const options = {
      env: { PATH: process.env['PATH'], LC_CTYPE: utf8 },
      maxBuffer: 64 * 1024 * 1024,
    }
    const child = execFile(program, words, options, (_, text) => {
      clearTimeout(timeout)
      process.off('exit', stop)
      resolve(text)
    })
    const stop = (): void => {
      for (const pipe of child.stdio) pipe?.destroy()
      child.kill()
    }
    // The timeout of execFile would keep this process alive.
    const timeout = setTimeout(stop, TOOL_TIMEOUT_MS).unref()
    if (!inBackground) return
    process.once('exit', stop)
    child.unref()
    for (const pipe of child.stdio) (pipe as Partial<Socket> | null)?.unref?.()
  }).catch(() => '')
}

function withAncestors(pid: number, programOf: (pid: number) => Program | undefined): Program[] {
  const found: Program[] = []
  for (let program = programOf(pid); program !== undefined; program = programOf(program.parent)) {
    if (found.includes(program) || program.pid === process.pid) break
    found.push(program)
  }
  return found
}
