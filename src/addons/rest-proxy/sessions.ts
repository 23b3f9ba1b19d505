// Manages the proxy's Kafka connections for each user. The proxy does no authorization itself. It
// connects as the user, and the brokers enforce permissions.
import type { Clock } from '../../../base/clock.ts'
import { Client, type ClientOptions } from '../../client/client.ts'
import type { Network } from '../../net/network.ts'
import type { RegistryOptions } from '../registry/serde/registry-client.ts'
import { reject } from './call.ts'
import { Schemas } from './schemas.ts'
import { Budget, Sender } from './sender.ts'

/** The connection settings for the cluster and the registry, with one user's credentials. */
export interface Access {
  readonly kafka: Pick<ClientOptions, 'network' | 'bootstrap' | 'prefersBootstrap'>
  readonly registry: Omit<RegistryOptions, 'clock'> | undefined
}

export interface ProxyUser {
  /** The user name, which identifies the owner of consumer instances. */
  readonly name: string
  /** Callers with the same key share a session, so the key must differ whenever `access` does. */
  readonly key: string
  access(): Access
}

/** A further user gets status 429 if no session is idle. Each `ProxyUser.key` counts as a user. */
const MAX_SESSIONS = 256
/** A session is closed after this long without requests. */
const SESSION_IDLE_MS = 300_000
const CLIENT_ID = 'samsa-rest-proxy'

export class Session {
  readonly user: string
  readonly client: Client
  readonly sender: Sender
  readonly schemas: Schemas
  readonly budget: Budget
  readonly #kafka: Access['kafka']
  #clusterId: string | undefined
  #holds = 0
  #usedAt = 0

  constructor(user: ProxyUser, clock: Clock, budget: Budget) {
    const { kafka, registry } = user.access()
    this.user = user.name
    this.#kafka = kafka
    this.budget = budget
    this.client = new Client({ ...kafka, clock, clientId: CLIENT_ID })
    this.sender = new Sender(this.client, budget)
    this.schemas = new Schemas(clock, registry)
  }

  /**
   * Creates a client that outlives the session, and opens each connection with the credentials of
   * the session that `current` returns. The caller must close it.
   */
  newClient(clientId: string, current: () => Session): Client {
    const network: Network = {
      listen: (...given) => current().#kafka.network.listen(...given),
      connect: (address, ...rest) => {
        const { network: own, bootstrap } = current().#kafka
        // A session's network may recognize its own bootstrap addresses by identity.
        return own.connect(bootstrap[this.#kafka.bootstrap.indexOf(address)] ?? address, ...rest)
      },
    }
    return new Client({ ...this.#kafka, network, clock: this.client.clock, clientId })
  }

  async isOfCluster(id: string): Promise<boolean> {
    if (id !== this.#clusterId) this.#clusterId = (await this.client.metadata([])).clusterId ?? ''
    return id === this.#clusterId
  }

  /** Keeps the session open until the returned function is called. */
  hold(): () => void {
    this.#holds++
    return () => {
      this.#holds--
      this.#usedAt = this.client.clock.monotonic()
    }
  }

  /** Returns the monotonic time of the last use, or Infinity while the session is held. */
  idleSince(): number {
    return this.#holds > 0 ? Infinity : this.#usedAt
  }

  close(): Promise<void> {
    this.sender.close()
    return this.client.close()
  }
}

export class Sessions {
  readonly #clock: Clock
  readonly #budget = new Budget()
  /** The sessions by user key, least recently used first. */
  readonly #byKey = new Map<string, Session>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Returns the user's session, creating it if needed. The caller must call `hold` on it
   * immediately. Throws RestError if there are too many active sessions.
   */
  of(user: ProxyUser): Session {
    let session = this.#byKey.get(user.key)
    this.#byKey.delete(user.key)
    if (session === undefined && this.#byKey.size >= MAX_SESSIONS) {
      const idle = [...this.#byKey].find(([, one]) => one.idleSince() < Infinity)
      this.#end(
        idle?.[0] ??
          reject(
            429,
            `The proxy has reached its limit of ${MAX_SESSIONS} concurrent users. Try again later.`,
          ),
      )
    }
    session ??= new Session(user, this.#clock, this.#budget)
    this.#byKey.set(user.key, session)
    return session
  }

  endIdle(): void {
    const limit = this.#clock.monotonic() - SESSION_IDLE_MS
    for (const [key, session] of this.#byKey) if (session.idleSince() <= limit) this.#end(key)
  }

  async close(): Promise<void> {
    await Promise.all(Array.from(this.#byKey.values(), (session) => session.close()))
    this.#byKey.clear()
  }

  #end(key: string): void {
    // The promise never rejects, and nothing needs to wait for the connections to close.
    void this.#byKey.get(key)!.close()
    this.#byKey.delete(key)
  }
}
