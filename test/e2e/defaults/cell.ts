// A cell is one scenario with one client on one target. It has its own topic, group and relay.
import assert from 'node:assert/strict'
import { sleep } from '../../support/until.ts'
import type { Client } from './clients.ts'
import { type Application, Host } from './host.ts'
import { addressesOf, type Target } from './targets.ts'
import { Topic } from './topic.ts'
import { Wire } from './wire.ts'

export type Outcome = Readonly<Record<string, boolean | number | string>>

export interface CellOptions {
  readonly client: Client
  readonly target: Target
  /** The process that this cell shares with others. */
  readonly host: Host
  /** The time between a heartbeat and the disturbance. */
  readonly phaseMs: number
  /** Waits for the other cells, calls `onStop`, and restarts all brokers. */
  readonly restartBrokers: (onStop: () => void) => Promise<void>
}

/** Longer than the default session timeout of every client. */
const TIMEOUT_MS = 60_000
/** Longer than every default heartbeat interval, so that a consumer notices an eviction. */
const OBSERVE_MS = 7000
const POLL_MS = 100

export class Cell {
  readonly options: CellOptions
  readonly topic: Topic
  readonly wire = new Wire()
  readonly #applications: Application[] = []
  readonly #ownHosts: Host[] = []

  constructor(options: CellOptions) {
    this.options = options
    this.topic = new Topic(options.target.client)
  }

  get crash(): string | undefined {
    const exit = this.#ownHosts.find((host) => host.crash !== undefined)?.crash
    return exit ?? this.#applications.find(({ crash }) => crash !== undefined)?.crash
  }

  get records(): Application['records'] {
    return this.#applications.flatMap(({ records }) => records)
  }

  async play(scenario: (cell: Cell) => Promise<Outcome>): Promise<Outcome> {
    try {
      await this.wire.open(this.options.target.ports)
      const outcome = await scenario(this)
      // Any cell could have crashed the shared process, so this proves nothing about the target.
      assert.ifError(this.options.host.crash)
      return outcome
    } finally {
      this.topic.stopFeeding()
      // The applications live as long as the shared process. On a silent relay they use no CPU.
      this.wire.set('silent')
      await Promise.all(this.#ownHosts.map((host) => host.kill()))
    }
  }

  /** Starts a process for this cell alone, so that the scenario can send it signals. */
  ownHost(): Promise<Host> {
    const host = new Host(this.options.client)
    this.#ownHosts.push(host)
    return host.ready()
  }

  run(action = 'consume', host = this.options.host, ports: readonly number[] = this.wire.ports) {
    const application = host.run(action, addressesOf(ports), this.topic.name)
    this.#applications.push(application)
    return application
  }

  /** Runs a producer, and returns whether it succeeded. */
  send(action: string): Promise<boolean> {
    const producer = this.run(action)
    return this.reaches(() => producer.isDone)
  }

  /** Returns false after a timeout or a crash. */
  async reaches(condition: () => boolean, timeoutMs = TIMEOUT_MS): Promise<boolean> {
    const deadline = performance.now() + timeoutMs
    while (!condition() && this.crash === undefined && performance.now() < deadline)
      await sleep(POLL_MS)
    return condition()
  }

  /** Waits for a precondition of the scenario. Without it, the cell would prove nothing. */
  async requires(what: string, condition: () => boolean): Promise<void> {
    assert(await this.reaches(condition), `Expected ${what}: ${this.crash ?? 'timed out'}`)
  }

  nextRequest(api: RegExp): Promise<void> {
    const before = this.wire.count(api)
    return this.requires(`a request ${api}`, () => this.wire.count(api) > before)
  }

  /** Keeps feeding until the consumers have caught up, and returns the six outcomes. */
  async observe(startMs = TIMEOUT_MS): Promise<Outcome> {
    const started = await this.reaches(() => this.records.length > 0, startMs)
    if (started) await sleep(OBSERVE_MS)
    assert(!started || this.wire.memberships > 0, 'No group request crossed the relay')
    const caughtUp = started && (await this.catchUp())
    const handled = this.topic.written.map((_, partition) => this.#handled(partition))
    return {
      started,
      caughtUp,
      crashed: this.crash !== undefined,
      lost: this.hasLost(),
      repeated: handled.some((indexes) => new Set(indexes).size < indexes.length),
      memberships: this.wire.memberships,
    }
  }

  /** Returns whether a record that is written from now on arrives from every partition. */
  async catchUp(timeoutMs = TIMEOUT_MS): Promise<boolean> {
    const ends = this.topic.written.map((indexes) => indexes.at(-1) ?? -1)
    const isPast = () => ends.every((end, partition) => this.#handled(partition).at(-1)! > end)
    const caughtUp = await this.reaches(isPast, timeoutMs)
    // A share group can deliver an older record later.
    if (caughtUp && this.wire.count(/ShareFetch/) > 0) await this.reaches(() => !this.hasLost())
    return caughtUp
  }

  /** Counts from the first handled record, because most clients start at the end of the log. */
  hasLost(): boolean {
    return this.topic.written.some((written, partition) => {
      const handled = this.#handled(partition)
      return written.some((i) => i > handled[0]! && i < handled.at(-1)! && !handled.includes(i))
    })
  }

  #handled(partition: number): number[] {
    const records = this.records.filter((record) => record.partition === partition)
    return records.map(({ index }) => index).sort((a, b) => a - b)
  }
}
