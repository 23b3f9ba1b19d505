// Runs trials in one Vitest process (see trial-runner.ts), which is restarted if a trial ends it.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { createInterface } from 'node:readline'

/** A run of some tests of one file, which stops at the first failure. */
export interface Trial {
  readonly file: string
  /** The mutations that are switched on. */
  readonly keys: readonly string[]
  /** The index of the first test to run. */
  readonly first: number
  readonly last?: number
  /** The limit for each test. */
  readonly maxCpuMs: number
}

export interface TrialResult {
  /** The process has 'died' if it crashed or exceeded its CPU or memory limit. */
  outcome: 'passed' | 'failed' | 'stalled' | 'died'
  error?: string | undefined
  /** The last test that started, or -1 if none did. */
  index: number
  title: string
  cpuMs: number
  /** The mutations that changed a value or dropped a call, the most recent first. */
  applied: string[]
}

export type TrialEvent = Partial<TrialResult> | { readonly key: string }

export class TrialProcess {
  readonly #sources: string
  #worker: Awaited<ReturnType<typeof startWorker>> | undefined

  /** `sources` is the folder with the instrumented files. */
  constructor(sources: string) {
    this.#sources = sources
  }

  async run(trial: Trial): Promise<TrialResult> {
    const { socket, lines } = (this.#worker ??= await startWorker(this.#sources, trial.file))
    socket.write(`${JSON.stringify(trial)}\n`)
    const result: TrialResult = { outcome: 'died', index: -1, title: '', cpuMs: 0, applied: [] }
    while (result.outcome === 'died') {
      const line = await lines.next().catch(() => undefined)
      if (line === undefined || line.done) break
      const event: TrialEvent = JSON.parse(line.value)
      if ('key' in event) result.applied = [...new Set([event.key, ...result.applied])]
      else Object.assign(result, event)
    }
    if (result.outcome === 'died' || result.outcome === 'stalled') this.stop()
    return result
  }

  /** The next trial starts a new process. */
  stop(): void {
    this.#worker?.socket.destroy()
    this.#worker?.vitest.kill()
    this.#worker = undefined
  }
}

async function startWorker(sources: string, file: string) {
  const server = createServer({ noDelay: true }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const env = {
    ...process.env,
    FULL_TESTS: '1',
    MUTATION_PORT: String(port),
    MUTATION_SOURCES: sources,
  }
  const words = [
    'node_modules/vitest/vitest.mjs',
    'run',
    '--project=together',
    '--silent=true',
    file,
  ]
  const vitest = spawn(process.execPath, words, { env, stdio: ['ignore', 'ignore', 'pipe'] })
  let output = ''
  vitest.stderr.on('data', (chunk) => (output = `${output}${chunk}`.slice(-4000)))
  const socket = await new Promise<Socket>((resolve, reject) => {
    server.once('connection', resolve)
    vitest.once('close', () => reject(new Error(`Vitest did not start:\n${output}`)))
  }).finally(() => server.close())
  return { vitest, socket, lines: createInterface(socket)[Symbol.asyncIterator]() }
}
