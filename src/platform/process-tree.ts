// Ends a child process together with its descendants. A test command such as `npm test` is often
// only a launcher, and the processes below it would keep running and keep its output open.
import { type ChildProcess, execFile } from 'node:child_process'
import process from 'node:process'
import { pause } from '../../base/clock.ts'
import { hasSignals, signalChild, signalTo } from './signals.ts'
import { allPrograms, isSessionLeader, type Program } from './programs.ts'

/** The time that processes get between SIGTERM and SIGKILL. */
const GRACE_MS = 5000
const POLL_MS = 100

/** Like `terminateProcessTree`, but gives the processes no chance to clean up. */
export function killProcessTree(child: ChildProcess): Promise<void> {
  return terminateProcessTree(child, 'SIGKILL')
}

export async function terminateProcessTree(
  child: ChildProcess,
  firstSignal: NodeJS.Signals = 'SIGTERM',
): Promise<void> {
  const { pid } = child
  if (pid === undefined || !isRunning(child)) return
  if (hasSignals(process.platform)) await terminateWithSignals(child, firstSignal)
  else await new Promise((done) => execFile('taskkill', ['/T', '/F', '/PID', String(pid)], done))
  signalChild(child, 'SIGKILL')
}

/**
 * Signals only the child, which may pass the signal on or clean up in its own order. When it has
 * exited, ends the descendants that it has left behind, except daemons. Calls `onSlow` once if it
 * keeps running.
 */
export async function interruptProcessTree(
  child: ChildProcess,
  signal: NodeJS.Signals,
  onSlow: () => void,
): Promise<void> {
  // List the descendants first, because nothing links them to the child after its exit.
  let tree = await treeOfChild(child)
  signalChild(child, signal)
  for (let waitedMs = 0; isRunning(child); waitedMs += POLL_MS) {
    if (waitedMs === GRACE_MS) onSlow()
    await pause(POLL_MS)
    tree = await survivorsOf(tree)
  }
  await terminatePrograms(await withoutDaemons(tree), 'SIGTERM', withoutDaemons)
}

/** Leaves out daemons and their descendants. Other builds may share a daemon. */
async function withoutDaemons(programs: readonly Program[]): Promise<readonly Program[]> {
  const daemons = new Set<Program>()
  for (const program of programs) if (await isSessionLeader(program)) daemons.add(program)
  const spared = new Set(treeOf(programs, (program) => daemons.has(program)))
  return programs.filter((program) => !spared.has(program))
}

/** Signals the child and all of its descendants, and does not wait for them. */
export async function signalProcessTree(
  child: ChildProcess,
  signal: NodeJS.Signals,
): Promise<void> {
  const tree = await treeOfChild(child)
  signalChild(child, signal)
  for (const { pid } of tree) if (pid !== child.pid) signalTo(pid, signal)
}

function isRunning({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode === null && signalCode === null
}

async function treeOfChild(child: ChildProcess): Promise<Program[]> {
  return treeOf(await allPrograms(), ({ pid }) => pid === child.pid && isRunning(child))
}

async function terminateWithSignals(child: ChildProcess, first: NodeJS.Signals): Promise<void> {
  const tree = await treeOfChild(child)
  if (tree.length === 0) signalChild(child, first)
  await terminatePrograms(tree, first)
}

async function terminatePrograms(
  programs: readonly Program[],
  first: NodeJS.Signals,
  select = (all: readonly Program[]) => Promise.resolve(all),
): Promise<void> {
  let left = programs
  for (const program of left) signalTo(program.pid, first)
  if (first === 'SIGKILL') return
  for (let waitedMs = 0; left.length > 0 && waitedMs < GRACE_MS; waitedMs += POLL_MS) {
    await pause(POLL_MS)
    left = await select(await survivorsOf(left))
  }
  for (const program of left) signalTo(program.pid, 'SIGKILL')
}

/** Returns the processes that are still running, and their descendants. */
async function survivorsOf(programs: readonly Program[]): Promise<Program[]> {
  // Compare start times, because another process may have reused a pid.
  const known = new Map(programs.map((program) => [program.pid, program.startTime]))
  return treeOf(await allPrograms(), (program) => known.get(program.pid) === program.startTime)
}

/** Returns the processes that `isRoot` selects, and their descendants. */
export function treeOf(all: readonly Program[], isRoot: (program: Program) => boolean): Program[] {
  const tree = new Set(all.filter(isRoot))
  // Iterating a set also visits the entries that are added meanwhile.
  for (const { pid } of tree) for (const one of all) if (one.parent === pid) tree.add(one)
  return [...tree]
}
