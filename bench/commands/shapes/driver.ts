// A process in Node.js, Python or Java that calls its fixture for each line that it receives. It
// responds with `ok` and the result, or with `error` and a message.
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import type { Stage } from './stage.ts'

export type Language = 'Node.js' | 'Python' | 'Java'

const DRIVERS = fileURLToPath(new URL('drivers', import.meta.url))

export class Driver {
  readonly #child: ChildProcess
  readonly #lines: AsyncIterator<string>

  constructor(stage: Stage, language: Language) {
    const [program, ...words] = commandOf(stage, language)
    // The Java fixture unpacks its runtime into the cache.
    const env = { ...process.env, XDG_CACHE_HOME: stage.path('cache') }
    this.#child = spawn(program, words, { env, stdio: ['pipe', 'pipe', 'inherit'] })
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]()
    // `call` reports a driver that has crashed.
    this.#child.stdin.on('error', () => undefined)
    const exited = once(this.#child, 'exit')
    stage.onClose(() => {
      this.#child.stdin.end()
      return exited
    })
  }

  get pid(): number {
    return this.#child.pid
  }

  get hasExited(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null
  }

  /** Resolves with the step's result, and rejects if the step fails. */
  async call(step: string): Promise<string> {
    this.#child.stdin.write(`${step}\n`)
    const { value: line = 'error The driver has exited.' } = await this.#lines.next()
    if (!line.startsWith('ok')) throw new Error(`${step}: ${line.slice(0, 300)}`)
    return line.slice('ok '.length)
  }
}

function commandOf(stage: Stage, language: Language): string[] {
  switch (language) {
    case 'Node.js':
      return [process.execPath, path.join(DRIVERS, 'node-driver.mjs'), stage.checkout]
    case 'Python':
      return ['python3', '-B', path.join(DRIVERS, 'python_driver.py'), stage.checkout]
    case 'Java':
      return ['java', '-cp', compileJava(stage), 'JavaDriver']
  }
}

/** Returns the class path of the driver and the fixture. */
function compileJava(stage: Stage): string {
  const sdk = path.join(stage.checkout, 'sdks', 'java')
  const fixture = path.join(sdk, 'target', 'classes')
  const runtime = stage.path('runtime')
  const run = (program: string, ...words: string[]): void => {
    const env = {
      ...process.env,
      SAMSA_RUNTIME_DIR: runtime,
      MAVEN_OPTS: '-XX:TieredStopAtLevel=1',
    }
    execFileSync(program, words, { env, stdio: ['ignore', 2, 2] })
  }
  run(process.execPath, path.join(stage.checkout, 'scripts', 'stage-runtime.mjs'), runtime)
  run('mvn', '--batch-mode', '--quiet', '--file', path.join(sdk, 'pom.xml'), 'process-classes')
  run('javac', '-cp', fixture, '-d', stage.home, path.join(DRIVERS, 'JavaDriver.java'))
  return [stage.home, fixture].join(path.delimiter)
}
