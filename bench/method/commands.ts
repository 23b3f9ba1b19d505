// Measures the time and memory of `samsa` commands against a broker of their own. Requires a build.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { stablePort } from '../../test/support/port.ts'
import { median } from './statistics.ts'
import { turnsOf } from './turns.ts'
import { cpuReading, cpuSeconds, cpuSecondsOfChildren } from './usage.ts'

/** Ten times the records may grow the heap's young generation, but must not be kept. */
const MAX_MEMORY_RATIO = 1.5

export interface Run {
  /** Standard output and standard error. */
  readonly output: string
  readonly seconds: number
  readonly cpuSeconds: number
  readonly brokerCpuSeconds: number
  readonly megabytes: number
}

export type CommandBroker = Awaited<ReturnType<typeof startCommandBroker>>

/** The broker and the commands are those of the built `checkout`. `options` are the broker's. */
export async function startCommandBroker(checkout = '.', options: readonly string[] = []) {
  const bin = path.join(checkout, 'bin', 'samsa')
  const home = mkdtempSync(path.join(tmpdir(), 'samsa-bench-commands-'))
  const usageFile = path.join(home, 'usage.json')
  const probe = path.join(home, 'probe.cjs')
  writeFileSync(
    probe,
    `process.on('exit', () => require('node:fs').writeFileSync(${JSON.stringify(usageFile)}, JSON.stringify(process.resourceUsage())))`,
  )
  const port = await stablePort()
  const servers = `127.0.0.1:${port}`
  const start = [bin, 'start', '--port', `${port}`, '--data-dir', path.join(home, 'data')]
  const broker = spawn(process.execPath, [...start, ...options], { stdio: 'ignore' })
  const exited = once(broker, 'exit')
  const samsa = async (words: readonly string[], inputFile?: string): Promise<Run> => {
    const option = words[0] === 'mirror' ? '--from' : '-b'
    const command = ['--require', probe, bin, ...words, option, servers]
    const before = cpuReading(broker.pid!)
    const run = await timeProgram(process.execPath, command, inputFile)
    const usage = JSON.parse(readFileSync(usageFile, 'utf8')) as NodeJS.ResourceUsage
    return {
      ...run,
      cpuSeconds: (usage.userCPUTime + usage.systemCPUTime) / 1e6,
      brokerCpuSeconds: cpuSeconds(before, cpuReading(broker.pid!)),
      megabytes: Math.round(usage.maxRSS / 1024),
    }
  }
  const stop = async (): Promise<void> => {
    broker.kill()
    await exited
    rmSync(home, { recursive: true, force: true })
  }
  await samsa(['ready', '--wait', '60'])
  return { home, servers, samsa, stop }
}

/** The CPU time is right only if no other child process exits meanwhile. */
export async function timeProgram(
  program: string,
  words: readonly string[],
  inputFile?: string,
): Promise<Pick<Run, 'output' | 'seconds' | 'cpuSeconds'> & { readonly exitCode: number | null }> {
  const input = inputFile === undefined ? 'ignore' : openSync(inputFile, 'r')
  const startedAt = performance.now()
  const cpuBefore = cpuSecondsOfChildren()
  const child = spawn(program, words, { stdio: [input, 'pipe', 'pipe'] })
  const chunks: Buffer[] = []
  for (const stream of [child.stdout!, child.stderr!]) stream.on('data', (one) => chunks.push(one))
  await once(child, 'close')
  const seconds = (performance.now() - startedAt) / 1000
  if (input !== 'ignore') closeSync(input)
  const output = Buffer.concat(chunks).toString()
  return {
    output,
    seconds,
    cpuSeconds: cpuSecondsOfChildren() - cpuBefore,
    exitCode: child.exitCode,
  }
}

/**
 * Runs the sides in turns, and returns the median of each side's results. A side gets the number of
 * the round, with which it can name its topics.
 */
export async function mediansInTurns<Name extends string>(
  sides: Readonly<Record<Name, (round: number) => Promise<number>>>,
  rounds: number,
): Promise<Record<Name, number>> {
  const names = Object.keys(sides) as Name[]
  const results = new Map(names.map((name) => [name, [] as number[]]))
  for (const { side, round } of turnsOf(names, rounds)) {
    const result = await sides[side](round)
    if (round > 0) results.get(side)!.push(result)
  }
  const medians = names.map((name) => [name, median(results.get(name)!)])
  return Object.fromEntries(medians) as Record<Name, number>
}

/** Prints the value, and sets the exit code if it is above the bound. */
export function report(name: string, value: number, bound: number): void {
  if (value > bound) process.exitCode = 1
  console.log(
    `${name.padEnd(58)}${value.toFixed(2).padStart(7)}  ${value > bound ? 'ABOVE' : 'within'} ${bound}`,
  )
}

/** The second run has ten times the records of the first. */
export function reportMemory(name: string, runs: readonly Run[]): void {
  const [small, large] = runs.map(({ megabytes }) => megabytes)
  const what = `${name}, peak memory of ${large} MB compared with ${small} MB`
  report(what, large! / small!, MAX_MEMORY_RATIO)
}
