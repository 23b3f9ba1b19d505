// Manages the proxy's consumer instances. Each instance is visible only to the user who created it.
import type { Clock } from '../../../base/clock.ts'
import type { Random } from '../../../base/random.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import type { Logger } from '../../../base/logger.ts'
import { reject } from './call.ts'
import { Instance, type InstanceSettings } from './instance.ts'
import type { Session } from './sessions.ts'

/** A request to create another instance gets status 429. */
export const MAX_INSTANCES = 500
const INSTANCE_TIMEOUT_MS = 300_000

export const ISOLATION_LEVELS = ['read_committed', 'read_uncommitted'] as const
export type IsolationLevel = (typeof ISOLATION_LEVELS)[number]

export const OFFSET_RESETS = ['earliest', 'latest', 'none'] as const

/** The settings of an instance whose request omits them. */
export interface ConsumerDefaults {
  readonly reset?: InstanceSettings['reset'] | undefined
  readonly autoCommit?: boolean | undefined
}

interface InstancesOptions {
  readonly clock: Clock
  readonly random: Random
  readonly log: Logger
  readonly instanceTimeoutMs?: number | undefined
  readonly isolationLevel?: IsolationLevel | undefined
  readonly consumerDefaults?: ConsumerDefaults | undefined
}

export class Instances {
  readonly #options: InstancesOptions
  readonly #codecs = new Codecs()
  readonly #byKey = new Map<string, Instance>()
  /** Instances that are closing. They still hold connections, so they count toward the limit. */
  readonly #closing = new Set<Promise<void>>()

  constructor(options: InstancesOptions) {
    this.#options = options
  }

  get defaults(): ConsumerDefaults {
    return this.#options.consumerDefaults ?? {}
  }

  /** Creates an instance and returns its name. Throws RestError. */
  create(session: Session, wanted: string | undefined, settings: InstanceSettings): string {
    const name = wanted ?? `rest-consumer-${this.#uuid()}`
    const key = keyOf(session, settings.group, name)
    if (this.#byKey.has(key)) {
      reject(40902, `The group ${settings.group} already has a consumer instance named ${name}.`)
    }
    if (this.#byKey.size + this.#closing.size >= MAX_INSTANCES) {
      reject(
        429,
        `The proxy has reached its limit of ${MAX_INSTANCES} consumer instances. Delete ` +
          'instances that are no longer needed.',
      )
    }
    const { log, isolationLevel } = this.#options
    const onlyCommitted = isolationLevel !== 'read_uncommitted'
    const parts = { session, codecs: this.#codecs, log, onlyCommitted }
    this.#byKey.set(key, new Instance(name, settings, parts))
    return name
  }

  /**
   * Returns one of the user's instances, which uses this session from now on. Throws RestError if
   * it does not exist.
   */
  find(session: Session, group: string, name: string): Instance {
    const seconds = this.#timeoutMs() / 1000
    const instance =
      this.#byKey.get(keyOf(session, group, name)) ??
      reject(
        40403,
        `The group ${group} has no consumer instance ${name}. Instances expire after ` +
          `${seconds} s of inactivity.`,
      )
    instance.session = session
    return instance
  }

  /** Closes and removes an instance. Throws RestError if it does not exist. */
  delete(session: Session, group: string, name: string): Promise<void> {
    return this.#end(keyOf(session, group, name), this.find(session, group, name))
  }

  closeIdle(): void {
    const { clock, log } = this.#options
    for (const [key, instance] of this.#byKey) {
      if (instance.idleSince() > clock.monotonic() - this.#timeoutMs()) continue
      const facts = { group: instance.settings.group, instance: instance.name }
      log.info('Closing an idle REST proxy consumer instance', facts)
      // The promise never rejects, and `close` waits for it.
      void this.#end(key, instance)
    }
  }

  async close(): Promise<void> {
    const ending = Array.from(this.#byKey, ([key, instance]) => this.#end(key, instance))
    await Promise.all([...ending, ...this.#closing])
  }

  #end(key: string, instance: Instance): Promise<void> {
    this.#byKey.delete(key)
    const closing = instance.close().finally(() => this.#closing.delete(closing))
    this.#closing.add(closing)
    return closing
  }

  #timeoutMs(): number {
    return this.#options.instanceTimeoutMs ?? INSTANCE_TIMEOUT_MS
  }

  #uuid(): string {
    const digits = Buffer.from(this.#options.random.bytes(16)).toString('hex')
    return digits.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
  }
}

function keyOf({ user }: Session, group: string, name: string): string {
  return JSON.stringify([user, group, name])
}
