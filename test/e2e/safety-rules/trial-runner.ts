// A Vitest runner that stays alive and runs the trials that trial-process.ts sends, so that Vitest
// starts and the broker is imported only once.
import { connect } from 'node:net'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { Worker } from 'node:worker_threads'
import { type RunnerTask as Task, TestRunner, vi } from 'vitest'
import { startTests } from 'vitest/internal/browser'
import { createSwitches } from './switches.ts'
import type { Trial, TrialEvent } from './trial-process.ts'

const MAX_IMPORT_CPU_MS = 30_000
/** An import waits for the loader's thread, which can take minutes on a loaded machine. */
const MAX_IMPORT_IDLE_MS = 600_000
/** A test has stalled if its event loop has been idle for this long in total. */
const MAX_IDLE_MS = 15_000
const MAX_MEMORY_BYTES = 2 * 1024 ** 3
/** Ends an endless loop or allocation. Neither CPU time nor memory grows with the machine's load. */
const WATCHDOG = `
  const { workerData } = require('node:worker_threads')
  setInterval(() => {
    const isLooping = process.cpuUsage().user / 1000 > workerData[0]
    if (isLooping || process.memoryUsage.rss() > ${MAX_MEMORY_BYTES}) process.kill(process.pid, 'SIGKILL')
  }, 100)`

const cpuMs = () => process.cpuUsage().user / 1000
const idleMs = () => performance.eventLoopUtilization().idle

// oxlint-disable-next-line import/no-default-export -- Vitest loads the default export.
export default class TrialRunner extends TestRunner {
  readonly #socket = connect(Number(process.env['MUTATION_PORT']), '127.0.0.1').setNoDelay()
  readonly #cpuDeadline = new Float64Array(new SharedArrayBuffer(8)).fill(Infinity)
  #idleDeadline = Infinity
  readonly #applied = new Set<string>()

  /** Takes over the worker before Vitest collects its first file. */
  async onBeforeCollect(): Promise<void> {
    new Worker(WATCHDOG, { eval: true, execArgv: [], workerData: this.#cpuDeadline }).unref()
    setInterval(() => {
      if (idleMs() > this.#idleDeadline) this.#send({ outcome: 'stalled' })
    }, 1000).unref()
    this.#socket.on('close', () => process.kill(process.pid, 'SIGKILL'))
    for await (const line of createInterface(this.#socket)) await this.#run(JSON.parse(line))
  }

  async #run(trial: Trial): Promise<void> {
    this.#switchOn(new Set(trial.keys))
    this.#startStep(MAX_IMPORT_CPU_MS, MAX_IMPORT_IDLE_MS)
    const startCpuMs = cpuMs()
    const runner = new TestRunner(this.config)
    const beforeTest = runner.onBeforeRunTask.bind(runner)
    let index = -1
    let current: Task | undefined
    // Vitest evaluates a setup file again at each import, but a test file only once.
    runner.importFile = (file) => this.importFile(file, 'setup')
    runner.trace = this.trace
    runner.onBeforeRunTask = (test) => {
      index++
      const isWanted = index >= trial.first && index <= (trial.last ?? Infinity)
      if (isWanted && current?.result?.state !== 'fail') {
        current = test
        this.#startStep(trial.maxCpuMs, MAX_IDLE_MS)
        this.#send({ index, title: test.name })
      } else test.mode = 'skip'
      return beforeTest(test)
    }
    const files = await startTests([path.resolve(trial.file)], runner)
    vi.useRealTimers().restoreAllMocks()
    this.#idleDeadline = this.#cpuDeadline[0] = Infinity
    const [error] = files.flatMap(errorsOf)
    const failure = /^(Test|Hook) timed out/.test(error ?? '') ? 'stalled' : 'failed'
    this.#send({
      outcome: error === undefined ? 'passed' : failure,
      error,
      cpuMs: cpuMs() - startCpuMs,
    })
  }

  #switchOn(keys: ReadonlySet<string>): void {
    const switches = createSwitches((key) => {
      if (!keys.has(key)) return false
      // Sent at once, because the process may not survive the mutation.
      if (!this.#applied.has(key)) this.#send({ key })
      this.#applied.add(key)
      return true
    })
    Reflect.set(globalThis, 'mutationSwitches', switches)
  }

  #startStep(maxCpuMs: number, maxIdleMs: number): void {
    this.#applied.clear()
    this.#cpuDeadline[0] = cpuMs() + maxCpuMs
    this.#idleDeadline = idleMs() + maxIdleMs
  }

  #send(event: TrialEvent): void {
    this.#socket.write(`${JSON.stringify(event)}\n`)
  }
}

function errorsOf(task: Task): string[] {
  const own = task.result?.errors?.map(({ message }) => String(message).slice(0, 200)) ?? []
  return task.type === 'suite' ? [...task.tasks.flatMap(errorsOf), ...own] : own
}
