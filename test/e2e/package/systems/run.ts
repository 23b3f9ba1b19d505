// One run of a large example, and what each example has to show in example-systems.ts.
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Kafka } from 'kafkajs'
import type { Page } from 'playwright-core'
import { createClient } from '../../../../examples/lib/client.ts'
import { stablePort } from '../../../support/port.ts'
import { type Program, programOutput, startProgram } from '../../../support/program.ts'
import { isJunk } from './junk.ts'

const WAIT_MS = 240_000
/** Debian's places, below /usr. */
const SERVERS = ['lib/postgresql', 'sbin/mosquitto', 'bin/influxd']
const PORTS =
  'KAFKA CONSOLE PAGE REGISTRY API DATABASE GATEWAY EXCHANGES INFLUX INFLUX_BACKUP ' +
  'MQTT LOGIN USERS DEVICES PLACES'

export interface Story {
  /** The lines with which the example says what it uses in place of a missing server. */
  readonly notices: readonly RegExp[]
  /** Uses the page without the servers. `inspect` checks a view, and saves its pictures. */
  visit(page: Page, run: Run, inspect: (view: string) => Promise<void>): Promise<void>
  /** Changes the data of a copy, and checks it against the topics and the earlier runs. */
  use(run: Run, number: number): Promise<void>
  /** Creates state, and returns a function that checks it in a later run. */
  checkKept?(run: Run): Promise<(later: Run) => Promise<void>>
  /** Returns a client that may write to every topic, if the broker requires a login. */
  client?(run: Run): Kafka
}

/** Returns the start of a command line that runs in a mount namespace without the servers. */
export async function withoutServers(scratch: string): Promise<string[]> {
  const layer = path.join(scratch, 'without-servers')
  for (const server of SERVERS) {
    mkdirSync(path.join(layer, path.dirname(server)), { recursive: true })
    // An overlay hides the files for which an upper layer has this device.
    await programOutput('mknod', [path.join(layer, server), 'c', '0', '0'])
  }
  const script = 'mount -t overlay overlay -o "lowerdir=$0:/usr" /usr && exec "$@"'
  return ['unshare', '--mount', 'sh', '-c', script, layer]
}

export class Run {
  readonly program: Program
  readonly cwd: string
  /** Each variable that ends in _PORT has a free port. */
  readonly env: Record<string, string>
  readonly #provoked: string[] = []

  private constructor(program: Program, cwd: string, env: Record<string, string>) {
    this.program = program
    this.cwd = cwd
    this.env = env
  }

  static async start(words: string[], cwd: string, variables: object, logName: string) {
    const env = { ...variables, EXAMPLE_RUN: randomUUID() }
    for (const name of PORTS.split(' ')) env[`${name}_PORT`] = String(await stablePort())
    const logFile = `${logName}.log`
    rmSync(logFile, { force: true })
    const options = { cwd, logFile, env: { ...process.env, ...env } }
    return new Run(startProgram(words[0]!, words.slice(1), options), cwd, env)
  }

  async ready(): Promise<this> {
    await this.printed(/Press Ctrl-C/)
    return this
  }

  /** Returns the first group of the pattern's match. */
  async printed(pattern: RegExp): Promise<string> {
    return (await this.program.line(pattern, WAIT_MS))[1]!
  }

  /** Waits for a warning that the story has caused on purpose. `interrupt` accepts it once. */
  async warned(pattern: RegExp): Promise<void> {
    this.#provoked.push((await this.program.line(pattern, WAIT_MS))[0])
  }

  output(): string {
    return readFileSync(this.program.logFile, 'utf8')
  }

  client(): Kafka {
    return createClient(`localhost:${this.env['KAFKA_PORT']}`, { clientId: 'test' })
  }

  /** Returns the committed records without the junk, as `samsa consume --json` prints them. */
  async records(topic: string, ...options: string[]) {
    const words = ['consume', topic, '--from-beginning', '--committed', '--json', ...options]
    const broker = `--bootstrap-server=localhost:${this.env['KAFKA_PORT']}`
    const output = await programOutput(process.execPath, ['bin/samsa', ...words, broker])
    return (
      output
        .match(/^\{.*/gm)
        ?.map((line) => JSON.parse(line))
        .filter((record) => !isJunk(record)) ?? []
    )
  }

  /** Returns the running processes of this run whose command line contains the text. */
  processes(text = ''): number[] {
    const read = (pid: string, file: string): string => {
      try {
        return readFileSync(`/proc/${pid}/${file}`, 'utf8')
      } catch {
        return ''
      }
    }
    return readdirSync('/proc')
      .filter((pid) => /^\d+$/.test(pid) && read(pid, 'environ').includes(this.env['EXAMPLE_RUN']!))
      .filter((pid) => read(pid, 'cmdline').includes(text))
      .map(Number)
  }

  /** Stops the run as Ctrl-C does. A healthy run has printed no warning by then. */
  async interrupt({ allowsWarnings = false } = {}): Promise<void> {
    process.kill(this.program.pid, 'SIGINT')
    assert.equal(await this.program.ended, 130)
    const output = this.#provoked.reduce((text, line) => text.replace(line, ''), this.output())
    assert.doesNotMatch(output, /exited with|did not stop/)
    if (!allowsWarnings) assert.doesNotMatch(output, /WARN|ERROR/)
    await eventually(() => assert.deepEqual(this.processes(), []))
  }

  async killLauncher(): Promise<void> {
    process.kill(Number(readFileSync(path.join(this.cwd, 'data/launcher.pid'), 'utf8')), 'SIGKILL')
    await this.program.ended
    await eventually(() => assert.deepEqual(this.processes(), []))
  }
}

/** Repeats a check until it passes, for at most a minute. */
export async function eventually(check: () => unknown): Promise<void> {
  for (const deadline = Date.now() + 60_000; ; await sleep(500)) {
    try {
      await check()
      return
    } catch (error) {
      if (Date.now() > deadline) throw error
    }
  }
}
