// A process that runs any number of applications with one client library.
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { until } from '../../support/until.ts'
import { LineProcess } from '../real-clients/line-process.ts'
import { type Client, CLIENTS } from './clients.ts'

export interface Application {
  /** `index` counts the records of a partition from 0. `at` is a value of `performance.now()`. */
  readonly records: { partition: number; index: number; at: number }[]
  isDone: boolean
  crash?: string
}

export class Host {
  readonly process: LineProcess
  readonly #directory = mkdtempSync(path.join(tmpdir(), 'defaults-host-'))
  readonly #applications: Application[] = []
  #isReady = false
  #isKilled = false

  constructor(client: Client) {
    // The many threads of the clients must not starve the relays and the brokers.
    const args = ['-n', '2', ...CLIENTS[client](), this.#directory]
    this.process = new LineProcess('nice', args, (line) => this.#read(line))
  }

  async ready(): Promise<this> {
    await until('a client program to load', 120_000, () => {
      assert.ifError(this.crash)
      return this.#isReady
    })
    return this
  }

  run(action: string, brokers: string, topic: string): Application {
    const application = { records: [], isDone: false }
    this.process.say(`${this.#applications.push(application) - 1} ${action} ${brokers} ${topic}`)
    return application
  }

  /** Describes an unexpected exit, such as a segmentation fault in a native library. */
  get crash(): string | undefined {
    if (!this.process.hasEnded() || this.#isKilled) return undefined
    return `The client program exited: ${this.process.complaints()}`
  }

  async kill(): Promise<void> {
    this.#isKilled = true
    await this.process.kill()
    rmSync(this.#directory, { recursive: true, force: true })
  }

  #read(line: string): void {
    const [id, event, ...words] = line.split(' ')
    const application = this.#applications[Number(id)]
    if (line === 'ready') this.#isReady = true
    else if (application === undefined) this.process.complain(`${line}\n`)
    else if (event === 'done') application.isDone = true
    else if (event === 'crashed') application.crash = words.join(' ')
    else if (event === 'record') {
      const [partition, index] = words.map(Number)
      application.records.push({ partition: partition!, index: index!, at: performance.now() })
    }
  }
}
