// Finds the local process that opened a TCP connection, and its ancestors. It reads /proc on Linux
// and runs lsof and ps elsewhere. Processes that are not visible, such as those in a container, are
// not found.
import { execFile } from 'node:child_process'
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import process from 'node:process'
import { hasPosixTools } from './spawn.ts'

export interface Program {
  readonly pid: number
  /** The start time, which distinguishes the process from a later one with the same pid. */
  readonly begun: string
  readonly parent: number
  /** The command line, joined with spaces. */
  readonly command: string
  /** The separate words of the command line. Only Linux reports them. */
  readonly words?: readonly string[]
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

export function programsHere(): Programs {
  return process.platform === 'linux' ? new LinuxPrograms() : new ListedPrograms()
}

/** Lists the visible processes of this machine. The list is empty on Windows. */
export async function allPrograms(): Promise<readonly Program[]> {
  if (process.platform !== 'linux') {
    return [...programsIn(await output('ps', ['-A', '-o', PS_COLUMNS])).values()]
  }
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name))
  return pids.flatMap((pid) => linuxProgram(Number(pid)) ?? [])
}

/** Whether the process leads its own session, as a daemon does to outlive its terminal. */
export async function isSessionLeader({ pid }: Program): Promise<boolean> {
  if (process.platform === 'linux') return Number(statFields(pid)?.[3]) === pid
  return (await output('ps', ['-o', 'stat=', '-p', String(pid)])).includes('s')
}

class LinuxPrograms implements Programs {
  /**
   * Processes that have held a connection before. They are checked first, because most clients open
   * several.
   */
  readonly #known = new Set<number>()

  behind(connection: Connection): Promise<readonly Program[]> {
    const socket = socketOf(connection)
    if (socket === undefined) return Promise.resolve([])
    const holder = [...this.#known].find((pid) => holds(pid, socket)) ?? this.#find(socket)
    return Promise.resolve(holder === undefined ? [] : lineage(holder, linuxProgram))
  }

  isRunning({ pid, begun }: Program): Promise<boolean> {
    return Promise.resolve(linuxProgram(pid)?.begun === begun)
  }

  listeningOn(port: number): Promise<Program | undefined> {
    // The state 0A is LISTEN.
    const line = new RegExp(`:${hexPort(port)} 0+:0000 0A(?: +\\S+){4} +\\d+ +(\\d+) `, 'g')
    const sockets = TCP_TABLES.flatMap((table) => [...(textOf(table) ?? '').matchAll(line)])
    const pid = onlyOne(sockets.map(([, inode]) => this.#find(`socket:[${inode}]`)))
    return Promise.resolve(pid === undefined ? undefined : linuxProgram(pid))
  }

  /**
   * Finds the process that holds the socket. Descendants of this process are searched first,
   * because any other holder is rare, such as a build daemon that runs tests.
   */
  #find(socket: string): number | undefined {
    const all = readdirSync('/proc').filter((name) => /^\d+$/.test(name))
    const parents = new Map(all.map((name) => [Number(name), statOf(Number(name))?.parent ?? 0]))
    const isOurs = (pid: number): boolean => {
      for (let one = pid; one > 1; one = parents.get(one) ?? 0) if (one === process.pid) return true
      return false
    }
    const pids = [...parents.keys()].filter((pid) => pid !== process.pid).reverse()
    const ours = pids.filter(isOurs)
    const found =
      ours.find((pid) => holds(pid, socket)) ??
      pids.find((pid) => !ours.includes(pid) && holds(pid, socket))
    if (found !== undefined) this.#known.add(found)
    return found
  }
}

const TCP_TABLES = ['/proc/net/tcp', '/proc/net/tcp6']

function hexPort(port: number): string {
  return port.toString(16).toUpperCase().padStart(4, '0')
}

/** Several processes can listen on one port, at different addresses. None is blamed then. */
function onlyOne(pids: readonly (number | undefined)[]): number | undefined {
  return new Set(pids).size === 1 ? pids[0] : undefined
}

/** Returns the socket's name in /proc/PID/fd, such as `socket:[12345]`. */
function socketOf({ from, to }: Connection): string | undefined {
  // The columns are addresses, state, queues, timer, retransmits, user, timeout and inode.
  const line = new RegExp(`:${hexPort(from)} [0-9A-F]+:${hexPort(to)}(?: +\\S+){5} +\\d+ +(\\d+) `)
  for (const table of TCP_TABLES) {
    const inode = line.exec(textOf(table) ?? '')?.[1]
    if (inode !== undefined) return `socket:[${inode}]`
  }
  return undefined
}

function holds(pid: number, socket: string): boolean {
  const folder = `/proc/${pid}/fd`
  try {
    return readdirSync(folder).some((name) => {
      try {
        return readlinkSync(`${folder}/${name}`) === socket
      } catch {
        // The descriptor has just been closed.
        return false
      }
    })
  } catch {
    // The process has exited or belongs to another user.
    return false
  }
}

function linuxProgram(pid: number): Program | undefined {
  const stat = statOf(pid)
  const words = textOf(`/proc/${pid}/cmdline`)?.replace(/\0+$/, '').split('\0')
  if (stat === undefined || words === undefined) return undefined
  return { pid, ...stat, words, command: words.join(' ').trim() }
}

function statOf(pid: number): { readonly parent: number; readonly begun: string } | undefined {
  const fields = statFields(pid)
  return fields && { parent: Number(fields[1]), begun: fields[19]! }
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
    const files = await output('lsof', ['-nP', `-iTCP:${from}`, '-Fpn'])
    const pid = holderIn(files, { from, to })
    if (pid === undefined) return []
    const programs = programsIn(await output('ps', ['-A', '-o', PS_COLUMNS]))
    return lineage(pid, (one) => programs.get(one))
  }

  async isRunning({ pid, begun }: Program): Promise<boolean> {
    const found = programsIn(await output('ps', ['-o', PS_COLUMNS, '-p', String(pid)]))
    return found.get(pid)?.begun === begun
  }

  async listeningOn(port: number): Promise<Program | undefined> {
    const pids = await output('lsof', ['-nP', `-iTCP:${port}`, '-sTCP:LISTEN', '-t'])
    const pid = onlyOne(pids.match(/\d+/g)?.map(Number) ?? [])
    if (pid === undefined) return undefined
    return programsIn(await output('ps', ['-o', PS_COLUMNS, '-p', String(pid)])).get(pid)
  }
}

const PS_COLUMNS = 'pid=,ppid=,lstart=,command='

/**
 * Returns the ID of the process that holds the client side of the connection. `text` is the output
 * of lsof, which lists a process and then its files: p123, f7, n127.0.0.1:50000->127.0.0.1:9092.
 */
export function holderIn(text: string, { from, to }: Connection): number | undefined {
  let pid: number | undefined
  for (const line of text.split('\n')) {
    if (line.startsWith('p')) pid = Number(line.slice(1))
    else if (line.startsWith('n') && line.includes(`:${from}->`) && line.endsWith(`:${to}`)) {
      return pid
    }
  }
  return undefined
}

export function programsIn(text: string): ReadonlyMap<number, Program> {
  // The start time consists of five words, such as Mon Dec 21 00:12:54 2026.
  const lines = text.matchAll(/^ *(\d+) +(\d+) +((?:\S+ +){4}\S+) +(.*)$/gm)
  return new Map(
    Array.from(lines, ([, pid, parent, begun, command]) => [
      Number(pid),
      { pid: Number(pid), parent: Number(parent), begun: begun!, command: command!.trim() },
    ]),
  )
}

/** Returns the tool's output, or '' on Windows or if the tool is not installed. */
function output(program: string, words: readonly string[]): Promise<string> {
  if (!hasPosixTools(process.platform)) return Promise.resolve('')
  return new Promise((resolve) => {
    const options = { env: { ...process.env, LC_ALL: 'C' }, maxBuffer: 64 * 1024 * 1024 }
    execFile(program, words, options, (_, text) => resolve(text))
  })
}

function lineage(pid: number, programOf: (pid: number) => Program | undefined): Program[] {
  const found: Program[] = []
  for (let one = programOf(pid); one !== undefined; one = programOf(one.parent)) {
    if (found.includes(one) || one.pid === process.pid) break
    found.push(one)
  }
  return found
}
