// Which quotas hold for a client, and how much of them it has used (KIP-13, KIP-55, KIP-546). A
// connection is looked up when its client or the quotas change, not for each request. Knows nothing
// of requests: `request-meter.ts` says what counts.
import type { Clock } from '../../../base/clock.ts'
import { quotaKey } from '../controller/access.ts'
import type { ClientQuotaImage, MetadataImage } from '../controller/image.ts'
import type { Connection } from '../../net/connection.ts'
import { HOST_PROGRAM } from '../../net/session.ts'
import { MessageMeter } from './message-meter.ts'
import type { MutationLimit } from './mutation-meter.ts'
import {
  type ClientLimits,
  type MeteredRequest,
  type RateLimit,
  RequestMeter,
} from './request-meter.ts'
import { TokenBucket } from './token-bucket.ts'
import { type RateWindow, WindowedRate } from './windowed-rate.ts'

/** Clients whose use is remembered by name; of more, the one that came first starts anew. */
const MOST_CLIENTS = 10_000

export interface QuotaWindows {
  /** quota.window.num and .size.seconds */
  readonly clients: RateWindow
  /** controller.quota.window.num and .size.seconds */
  readonly controller: RateWindow
}

export interface ClientQuotasOptions {
  readonly clock: Clock
  readonly windows: QuotaWindows
  /** Of the newest image. */
  quotas(): MetadataImage['quotas']
  /** Nodes speak with each other there. */
  isControllerListener(name: string): boolean
}

type Quotas = MetadataImage['quotas']

interface Found {
  readonly quotas: Quotas
  readonly user: string
  readonly clientId: string
  readonly limits: ClientLimits | null
}

export interface Client {
  readonly user: string
  readonly clientId: string
}

/** Whose use counts together. */
type Shared = 'client' | 'user' | 'both'

export class ClientQuotas {
  readonly #options: ClientQuotasOptions
  readonly #found = new WeakMap<Connection, Found>()
  readonly #rates = new Map<string, WindowedRate>()
  readonly #buckets = new Map<string, TokenBucket>()

  constructor(options: ClientQuotasOptions) {
    this.#options = options
  }

  /** For a request that starts on that connection; null when no quota is about its client. */
  meter(connection: Connection, request: MeteredRequest): RequestMeter | null {
    // Before the login nobody knows whose request it is.
    if (connection.session?.isOpen === false) return null
    // It asks for others, whose quotas it counts itself.
    if (connection.principal === HOST_PROGRAM) return null
    const limits = this.#of(connection)
    if (limits === null || this.#options.isControllerListener(connection.listenerName)) return null
    const { clock, windows } = this.#options
    return new RequestMeter(clock, limits, { window: windows.clients, request })
  }

  /** For a request that a broker passes on: here only what the controller decides counts. */
  meterPassedOn(client: Client, apiKey: number): RequestMeter | null {
    if (this.#options.quotas().size === 0) return null
    const limits = this.limits(client)
    if (limits?.mutation == null) return null
    const { clock, windows } = this.#options
    const request = { apiKey, bytes: 0 }
    const meter = new RequestMeter(clock, limits, { window: windows.clients, request })
    meter.exempt()
    return meter
  }

  /** For as long as such a client is connected. */
  meterMessages(client: Client): MessageMeter {
    const { clock, windows } = this.#options
    let known: Quotas | undefined
    let limits: ClientLimits | null = null
    return new MessageMeter(clock, windows.clients, () => {
      const quotas = this.#options.quotas()
      if (quotas !== known) limits = this.limits(client)
      known = quotas
      return limits
    })
  }

  #of(connection: Connection): ClientLimits | null {
    const quotas = this.#options.quotas()
    const user = connection.principal.name
    const clientId = connection.clientId ?? ''
    const known = this.#found.get(connection)
    const isKnown = known?.quotas === quotas && known.clientId === clientId && known.user === user
    if (isKnown) return known.limits
    const limits = this.limits({ user, clientId })
    this.#found.set(connection, { quotas, user, clientId, limits })
    return limits
  }

  /** null when no quota is about that client. */
  limits(client: Client): ClientLimits | null {
    const { windows } = this.#options
    const candidates = candidatesFor(this.#options.quotas(), client)
    const rate = (key: string): RateLimit | null => {
      const found = strongest(candidates, key)
      if (found === undefined) return null
      const name = nameOf(key, found.shared, client)
      const used = remembered(this.#rates, name, () => new WindowedRate(windows.clients))
      return { perSecond: found.value, used }
    }
    const mutation = (): MutationLimit | null => {
      const found = strongest(candidates, 'controller_mutation_rate')
      if (found === undefined) return null
      const name = nameOf('controller_mutation_rate', found.shared, client)
      const made = (): TokenBucket => new TokenBucket(windows.controller)
      return { perSecond: found.value, used: remembered(this.#buckets, name, made) }
    }
    const limits: ClientLimits = {
      produce: rate('producer_byte_rate'),
      fetch: rate('consumer_byte_rate'),
      request: rate('request_percentage'),
      mutation: mutation(),
    }
    return Object.values(limits).some((one) => one !== null) ? limits : null
  }
}

interface Candidate {
  readonly quota: ClientQuotaImage
  readonly shared: Shared
}

/** Strongest first, in Apache Kafka's order: what is about the user counts before what is about the
 * client id, and the exact name before the default. */
function candidatesFor(quotas: Quotas, { user, clientId }: Client): Candidate[] {
  const found: Candidate[] = []
  const look = (shared: Shared, ...parts: ClientQuotaImage['entity']): void => {
    const quota = quotas.get(quotaKey(parts))
    if (quota !== undefined) found.push({ quota, shared })
  }
  const usersOf = { entityType: 'user', entityName: user }
  const anyUser = { entityType: 'user', entityName: null }
  const ownClient = { entityType: 'client-id', entityName: clientId }
  const anyClient = { entityType: 'client-id', entityName: null }
  // A client without an id has the quotas of its user only.
  const hasId = clientId !== ''
  for (const users of [usersOf, anyUser]) {
    if (hasId) {
      look('both', users, ownClient)
      look('both', users, anyClient)
    }
    look('user', users)
  }
  if (hasId) {
    look('client', ownClient)
    look('client', anyClient)
  }
  return found
}

function strongest(
  candidates: readonly Candidate[],
  key: string,
): { readonly value: number; readonly shared: Shared } | undefined {
  for (const { quota, shared } of candidates) {
    const value = quota.values.get(key)
    if (value !== undefined) return { value, shared }
  }
  return undefined
}

/** A default is what each user or client has for itself, not what all of them share. */
function nameOf(key: string, shared: Shared, { user, clientId }: Client): string {
  return JSON.stringify([
    key,
    shared === 'client' ? null : user,
    shared === 'user' ? null : clientId,
  ])
}

function remembered<Used>(all: Map<string, Used>, name: string, made: () => Used): Used {
  const known = all.get(name)
  if (known !== undefined) return known
  if (all.size >= MOST_CLIENTS) all.delete(all.keys().next().value!)
  const used = made()
  all.set(name, used)
  return used
}
