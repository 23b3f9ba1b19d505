// The folder, broker and client on which one suite of shapes runs at one scale.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { systemClock } from '../../../base/clock.ts'
import { type Client, connectClient } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { freePorts } from '../../../test/support/port.ts'
import { timeProgram } from '../../method/commands.ts'
import { cpuReading, cpuSeconds } from '../../method/usage.ts'

export interface Cost {
  readonly seconds: number
  readonly cpuSeconds: number
  readonly brokerCpuSeconds: number
}

/** Untimed work that shapes depend on. It runs once on each stage. */
export type SetUp = (stage: Stage) => Promise<unknown>

export interface Shape {
  readonly name: string
  /** Undefined if the work depends on no size. */
  readonly size: string | undefined
  readonly given: readonly SetUp[]
  /** Rejects if the call fails. */
  readonly measure: () => Promise<Cost>
}

/** A pattern that the output must match, or its minimum number of lines. */
export type Expected = RegExp | number

export interface CommandOptions {
  /** Default: `samsa`. */
  readonly program?: string
  /** Returns the standard input. */
  readonly input?: () => string
}

/** The broker's port, and those of its schema registry, its console and of a cluster. */
const PORTS = 12
const MAX_SHOWN_OUTPUT = 300

export class Stage {
  readonly home = mkdtempSync(path.join(tmpdir(), 'samsa-bench-shapes-'))
  readonly checkout: string
  readonly scale: number
  readonly port: number
  /** The processes whose CPU time counts as the broker's. */
  brokerPids: readonly number[] = []
  /** Set by `connect`. */
  client: Client
  readonly #prepared = new Set<SetUp>()
  readonly #cleanUps: (() => unknown)[] = []

  private constructor(checkout: string, scale: number, port: number) {
    this.checkout = path.resolve(checkout)
    this.scale = scale
    this.port = port
  }

  static async create(checkout: string, scale: number): Promise<Stage> {
    return new Stage(checkout, scale, await freePorts(PORTS))
  }

  get servers(): string {
    return `127.0.0.1:${this.port}`
  }

  get bin(): string {
    return path.join(this.checkout, 'bin', 'samsa')
  }

  /** Returns a path in the stage's folder. */
  path(...names: string[]): string {
    return path.join(this.home, ...names)
  }

  /** Writes a file in the stage's folder, and returns its path. */
  write(name: string, content: string): string {
    writeFileSync(this.path(name), content)
    return this.path(name)
  }

  async prepare(setUps: readonly SetUp[]): Promise<void> {
    for (const setUp of setUps) {
      if (this.#prepared.has(setUp)) continue
      this.#prepared.add(setUp)
      await setUp(this)
    }
  }

  /** Runs a command, and rejects unless it succeeds. Single spaces separate its words. */
  async run(
    line: string,
    { program, input }: CommandOptions = {},
  ): Promise<Cost & { readonly output: string }> {
    const inputFile = input && this.write('input', input())
    const words = program === undefined ? [this.bin, ...line.split(' ')] : line.split(' ')
    const brokerCpu = startCpuTimer(this.brokerPids)
    const run = await timeProgram(program ?? process.execPath, words, inputFile)
    if (run.exitCode !== 0) throw new Error(`Exit code ${run.exitCode}: ${endOf(run.output)}`)
    return { ...run, brokerCpuSeconds: brokerCpu() }
  }

  /** Returns the shape that times a command and checks its output. */
  command(
    name: string,
    size: string | undefined,
    given: readonly SetUp[],
    line: string,
    expected: Expected,
    options: CommandOptions = {},
  ): Shape {
    const measure = async (): Promise<Cost> => {
      const { output, ...cost } = await this.run(line, options)
      const isExpected =
        typeof expected === 'number' ? output.split('\n').length > expected : expected.test(output)
      if (!isExpected) throw new Error(`Expected ${expected} in the output: ${endOf(output)}`)
      return cost
    }
    return { name, size, given, measure }
  }

  /** Returns a client that closes with the stage. The first one becomes `client`. */
  async connect(clientId = 'bench', port = this.port): Promise<Client> {
    const bootstrap = [{ host: '127.0.0.1', port }]
    const options = { network: tcpNetwork(), clock: systemClock(), bootstrap, clientId }
    const client = await connectClient(options)
    this.onClose(() => client.close())
    this.client ??= client
    return client
  }

  /** Clean-ups run in reverse order. */
  onClose(cleanUp: () => unknown): void {
    this.#cleanUps.push(cleanUp)
  }

  async close(): Promise<void> {
    for (const cleanUp of this.#cleanUps.toReversed()) await cleanUp()
    rmSync(this.home, { recursive: true, force: true })
  }
}

/** Returns a function that gives the CPU seconds since now. A process that exits counts as 0. */
export function startCpuTimer(pids: readonly number[]): () => number {
  const before = pids.map(readingOf)
  return () =>
    pids
      .map(readingOf)
      .map((after, i) => (before[i] && after ? cpuSeconds(before[i], after) : 0))
      .reduce((sum, seconds) => sum + seconds, 0)
}

function readingOf(pid: number): ReturnType<typeof cpuReading> | undefined {
  try {
    return cpuReading(pid)
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code)) return undefined
    throw error
  }
}

export function childrenOf(pid: number): number[] {
  return readdirSync(`/proc/${pid}/task`)
    .flatMap((thread) => readFileSync(`/proc/${pid}/task/${thread}/children`, 'utf8').split(' '))
    .filter((word) => word !== '')
    .map(Number)
}

function endOf(output: string): string {
  return JSON.stringify(output.slice(-MAX_SHOWN_OUTPUT))
}

export function times<Item>(count: number, item: (index: number) => Item): Item[] {
  return Array.from({ length: count }, (_, index) => item(index))
}
