// One check in progress. A scenario uses it to start and kill instances of the learner's program,
// to intervene in their requests, and to wait for events. Verdicts follow from events alone, and
// time limits only report a hang.
//
// An instance gets no control URL. When it is killed, the broker's clock advances until the
// instance's session and transaction have expired.
import { printable } from '../../base/printable.ts'
import type { ArrivedRequest, Intervention } from '../broker/handlers/dispatch/interceptor.ts'
import type { Connection } from '../net/connection.ts'
import { rejectPartitions } from '../testing/requests/topic-fields.ts'
import { addressOf, type CheckBroker, listenerOf } from './check-broker.ts'
import type { GraderContext } from './context.ts'
import { CheckFailure, type Failure } from './failure.ts'
import { Instance } from './instance.ts'
import { Ledger, type LedgerListener, type Step } from './ledger.ts'
import { Sessions } from './sessions.ts'
import { TopicUse } from './topic-use.ts'

/** Waits count these ticks and not the time, so they stretch when the machine is overloaded. */
const TICK_MS = 20
/** A wait tells the learner what it is waiting for after this long. */
const NOTICE_MS = 10_000
/** A program gets this many times the timeout to connect, because it may have to compile first. */
const STARTUP_FACTOR = 3
/** How long the last requests of a process may take to arrive after its exit. */
const DRAIN_MS = 2000
const MAX_EVENTS = 200
/** No exercise needs more than a few hundred records. */
const MAX_RECORDS = 10_000

export interface TrialOptions {
  readonly command: readonly string[]
  readonly timeoutMs: number
  /** Receives the steps of the scenario. */
  readonly report: (text: string) => void
  /** Receives each line that the program prints, after the number of its instance. */
  readonly print: (line: string) => void
}

/** What happens to a request in place of its normal handling. */
export type RequestOverride =
  | 'hold'
  | { readonly rejectAfterMs: number; readonly errorCode: number }
  | { readonly acknowledgeAfterMs: number }

export interface Wait {
  /** Completes the sentence "Waiting for ...". */
  readonly what: string
  /** Explains a timeout. `waited` is a sentence that says what did not happen. */
  readonly hang: (waited: string) => Failure
}

export class Interrupted extends Error {}

export class Trial {
  readonly broker: CheckBroker
  readonly sessions: Sessions
  readonly instances: Instance[] = []
  /** The latest actions of the program and of the check, oldest first. */
  readonly events: string[] = []
  listener: Partial<Omit<LedgerListener, 'note'>> = {}
  /** Decides the fate of each request, at its arrival. */
  treat: ((step: Step, instance: Instance) => RequestOverride | undefined) | undefined
  /** Adds to the failure of a program that exits unasked. */
  explainExit: (() => Partial<Failure>) | undefined
  readonly #context: GraderContext
  readonly #options: TrialOptions
  readonly #signal: AbortSignal
  readonly #ledger: Ledger
  readonly #topicUse: TopicUse
  readonly #connections = new Map<Instance, Set<Connection>>()
  #failure: Failure | undefined
  #recordCount = 0
  #hasPrintedDefaultPort = false

  constructor(
    context: GraderContext,
    broker: CheckBroker,
    options: TrialOptions,
    signal: AbortSignal,
  ) {
    const { clock, traffic } = broker.started.instruments
    this.broker = broker
    this.sessions = new Sessions(() => clock.monotonic())
    this.#context = context
    this.#options = options
    this.#signal = signal
    this.#topicUse = new TopicUse(broker.topics)
    this.#ledger = new Ledger({
      published: (output) => this.listener.published?.(output),
      committed: (instance, group, place) => this.listener.committed?.(instance, group, place),
      fetched: (instance, place, end) => this.listener.fetched?.(instance, place, end),
      note: (instance, text) => this.note(`${instance.name} ${text}`),
    })
    traffic.script = { arrived: (arrived) => this.#onRequest(arrived) }
  }

  /** The instances that can still act on Kafka. */
  get living(): readonly Instance[] {
    return this.instances.filter(({ state, exit }) => state !== 'cut' && exit === undefined)
  }

  get hasHadRequests(): boolean {
    return this.#connections.size > 0
  }

  /** Ends the check at its next wait. Only the first failure counts. */
  fail(failure: Failure): void {
    this.#failure ??= this.#topicUse.explain(failure)
  }

  note(text: string): void {
    const line = printable(text)
    if (this.#failure !== undefined || this.events.at(-1) === line) return
    if (this.events.push(line) > MAX_EVENTS) this.events.shift()
  }

  /** Reports a step of the scenario. */
  announce(text: string): void {
    this.note(text)
    this.broker.kafka.trace.note(text)
    this.#options.report(text)
  }

  /** Starts another instance, and resolves when it has sent a request. */
  async start(input: readonly string[] = []): Promise<Instance> {
    const instance = new Instance(this.instances.length + 1)
    this.instances.push(instance)
    const { command, timeoutMs, print } = this.#options
    const environment = {
      ...this.#context.environment,
      KAFKA_BOOTSTRAP_SERVERS: addressOf(this.broker, instance.number),
      SAMSA_CONTROL_URL: undefined,
      // Otherwise a killed Python program would take its last lines with it.
      PYTHONUNBUFFERED: '1',
    }
    await instance.start({
      command,
      environment,
      print: (line) => {
        this.#hasPrintedDefaultPort ||= /\b9092\b/.test(line)
        print(`[${instance.number}] ${line}`)
      },
    })
    this.announce(`Samsa started instance ${instance.number}`)
    instance.writeLines(input)
    const wait: Wait = {
      what: `instance ${instance.number} to connect to the address in KAFKA_BOOTSTRAP_SERVERS`,
      hang: (message) => ({ reason: 'never-connected', message, hint: connectHint(input) }),
    }
    await this.until(() => this.#connections.has(instance), wait, timeoutMs * STARTUP_FACTOR)
    return instance
  }

  /** Kills an instance, and lets its session and its open transaction expire. */
  async kill(instance: Instance, moment: string): Promise<void> {
    instance.state = 'cut'
    const end =
      instance.exit === undefined
        ? `Samsa killed instance ${instance.number}`
        : `${instance.name} exited`
    this.announce(`${end} ${moment}`)
    await instance.kill()
    const { clock } = this.broker.started.instruments
    // Transactions expire by the wall clock, which advances without affecting sessions.
    await this.broker.kafka.clock.advance(this.sessions.transactionExpiryMs(instance))
    const expiry = this.sessions.expiryOf(instance)
    for (let waitedMs = 0; clock.monotonic() < expiry; waitedMs += TICK_MS) {
      // An instance that sends no heartbeats must not delay the check for its whole session.
      const spared = waitedMs < this.#options.timeoutMs ? this.living : []
      const stepMs = Math.min(expiry - clock.monotonic(), this.sessions.slackMs(spared))
      if (stepMs >= 1) await this.broker.kafka.clock.advance(Math.ceil(stepMs), { sessions: true })
      await this.#tick()
    }
  }

  /** Resolves when an instance whose input was closed has exited with code 0. */
  async exitOf(instance: Instance, hint: string): Promise<void> {
    await this.until(() => instance.exit !== undefined, {
      what: `instance ${instance.number} to exit after the end of its standard input`,
      hang: (message) => ({ reason: 'hung', message, hint }),
    })
    await this.#drain(instance)
    if (instance.exit !== 0) throw new CheckFailure(this.#exitFailure(instance))
  }

  /** Rejects with CheckFailure if the program fails, exits or hangs before `isDone` is true. */
  async until(isDone: () => boolean, wait: Wait, limitMs = this.#options.timeoutMs): Promise<void> {
    if (await this.within(Math.min(NOTICE_MS, limitMs), isDone)) return
    if (limitMs > NOTICE_MS) this.#options.report(`Waiting for ${wait.what}`)
    if (await this.within(limitMs - NOTICE_MS, isDone)) return
    const failure = wait.hang(`Samsa waited ${limitMs / 1000} seconds for ${wait.what}.`)
    throw new CheckFailure(this.#topicUse.explain(failure))
  }

  /** Like `until`, but resolves with false after `ms`. */
  async within(ms: number, isDone: () => boolean): Promise<boolean> {
    for (let waitedMs = 0; ; waitedMs += TICK_MS) {
      if (this.#failure !== undefined) throw new CheckFailure(this.#failure)
      if (isDone()) return true
      const dead = this.instances.find((one) => one.state === 'running' && one.exit !== undefined)
      if (dead !== undefined) {
        await this.#drain(dead)
        throw new CheckFailure(this.#failure ?? this.#exitFailure(dead))
      }
      if (waitedMs >= ms) return false
      await this.#tick()
    }
  }

  async end(): Promise<void> {
    await Promise.all(this.instances.map((instance) => instance.kill()))
  }

  async #tick(): Promise<void> {
    if (this.#signal.aborted) throw new Interrupted()
    await this.#context.pause(TICK_MS)
  }

  /** Waits for the last requests and the last output of an instance that has exited. */
  async #drain(instance: Instance): Promise<void> {
    const connections = [...(this.#connections.get(instance) ?? [])]
    for (let waitedMs = 0; waitedMs < DRAIN_MS; waitedMs += TICK_MS) {
      await this.#tick()
      if (!connections.some((connection) => connection.isServing())) return
    }
  }

  #exitFailure(instance: Instance): Failure {
    const { name, exit } = instance
    const how = typeof exit === 'number' ? `exited with code ${exit}` : `was ended by ${exit}`
    const isConnected = this.#connections.has(instance)
    const explained = this.explainExit?.() ?? {}
    const hint =
      exit === 0
        ? 'Keep running until Samsa ends the program as the task describes, even while idle.'
        : "Look for the cause in the program's output."
    return {
      reason: exit === 0 ? 'exited' : 'crashed',
      hint: !isConnected && this.#hasPrintedDefaultPort ? connectHint([]) : hint,
      ...(isConnected && explained),
      message: isConnected
        ? `${name} ${how} before its work was done. ${explained.message ?? ''}`.trim()
        : `${name} ${how} before it connected to Kafka.`,
    }
  }

  #onRequest(arrived: ArrivedRequest): Intervention | null {
    const { connection } = arrived
    const instance = this.instances.find(
      (one) => listenerOf(one.number) === connection.listenerName,
    )
    if (instance === undefined) return null
    if (instance.state === 'cut' || this.#failure !== undefined) return { reject: 'hang' }
    instance.requestCount++
    const known = [...(this.#connections.get(instance) ?? [])].filter((one) => one.isServing())
    this.#connections.set(instance, new Set([...known, connection]))
    const membership = this.sessions.observe(arrived, instance)
    if (membership !== undefined) this.note(`${instance.name} ${membership}`)
    this.#topicUse.observe(arrived)
    const step = this.#ledger.step(arrived, instance)
    this.#limitRecords(step)
    const treatment = this.treat?.(step, instance)
    if (treatment === 'hold') return { reject: 'hang' }
    if (treatment !== undefined && 'rejectAfterMs' in treatment) {
      return rejection(arrived, treatment.errorCode, treatment.rejectAfterMs)
    }
    step.accept?.()
    const response = (given: unknown): unknown => {
      step.observe?.(given)
      return given
    }
    const isDelayed = treatment !== undefined && 'acknowledgeAfterMs' in treatment
    return isDelayed ? { response, delayMs: treatment.acknowledgeAfterMs } : { response }
  }

  #limitRecords({ sent }: Step): void {
    this.#recordCount += sent.length
    if (this.#recordCount <= MAX_RECORDS) return
    this.fail({
      reason: 'wrong-output',
      message: `The program sent more than ${MAX_RECORDS} records. The task needs far fewer.`,
      hint: 'Look for a loop that sends the same records again, or that reads its own output.',
    })
  }
}

/** Fails a Produce request without writing its records. */
function rejection(arrived: ArrivedRequest, errorCode: number, delayMs: number): Intervention {
  // With acks=0 the records just vanish. Closing the connection, as Kafka does, would leave it to
  // chance which later records are lost too.
  return { response: rejectPartitions(arrived, {}, errorCode)!, delayMs }
}

function connectHint(input: readonly string[]): string {
  return (
    'Take the address from the environment variable KAFKA_BOOTSTRAP_SERVERS. It is different ' +
    'for each instance, and is never localhost:9092.' +
    (input.length > 0 ? ' Do not wait for the end of standard input before you connect.' : '')
  )
}
