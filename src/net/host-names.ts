// Matches peers against the IP addresses and host names in a configuration or a quota. Names are
// resolved in the background and cached, so that no connection waits for DNS.
import type { Clock } from '../../base/clock.ts'
import { literalAddress } from './java-address.ts'
import type { Network } from './network.ts'

/**
 * A name that is still in use is resolved again after this long, because its addresses may change.
 */
const REFRESH_MS = 60_000
/** The maximum time that startup waits for DNS. */
const STARTUP_TIMEOUT_MS = 5000
/** The maximum number of cached names. The oldest entry is evicted first. */
const MAX_NAMES = 10_000

export interface HostNamesOptions {
  readonly clock: Clock
  readonly network: Pick<Network, 'resolve'>
  readonly warn: (line: string) => void
}

/** A limit for each IP address or host name, spelled as the user wrote it. */
export type HostLimits = ReadonlyMap<string, number>

interface HostEntry {
  /** The last known addresses, or undefined until the first lookup completes. */
  addresses: readonly string[] | undefined
  requestedAt: number
  /** Callbacks for the lookup in progress, or undefined if there is none. */
  waiting: ((isFound: boolean) => void)[] | undefined
}

interface LimitsByKind {
  readonly addresses: ReadonlyMap<string, number>
  readonly names: HostLimits
}

export class HostNames {
  readonly #options: HostNamesOptions
  readonly #names = new Map<string, HostEntry>()
  readonly #limitsByKind = new WeakMap<HostLimits, LimitsByKind>()

  constructor(options: HostNamesOptions) {
    this.#options = options
  }

  /**
   * Returns the limit for a peer. An entry for its address takes precedence over host names. If
   * several entries match, the lowest applies.
   */
  limitOf(host: string, limits: HostLimits): number | undefined {
    if (limits.size === 0) return undefined
    const address = literalAddress(host) ?? host
    const { addresses, names } = this.#splitByKind(limits)
    let lowest = addresses.get(address)
    if (lowest !== undefined) return lowest
    for (const [name, limit] of names) {
      const isMeant = this.#refreshedEntry(name).addresses?.includes(address) === true
      if (isMeant) lowest = Math.min(limit, lowest ?? limit)
    }
    return lowest
  }

  /**
   * Resolves the names before a connection needs them. Settles when all lookups have completed, or
   * after STARTUP_TIMEOUT_MS.
   */
  async prepare(limits: HostLimits): Promise<void> {
    const names = Array.from(this.#splitByKind(limits).names.keys(), (name) =>
      this.#refreshedEntry(name),
    )
    const responses = names
      .filter(({ addresses }) => addresses === undefined)
      .map(({ waiting }) => new Promise((resolve) => waiting!.push(resolve)))
    if (responses.length === 0) return
    const { clock } = this.#options
    await new Promise<void>((resolve) => {
      const late = clock.at(clock.monotonic() + STARTUP_TIMEOUT_MS, resolve)
      void Promise.all(responses).then(() => {
        late.cancel()
        resolve()
      })
    })
  }

  /** Checks whether a name currently resolves. The callback is called once, never synchronously. */
  exists(name: string, onResult: (isFound: boolean) => void): void {
    const known = this.#cachedEntry(name)
    if (known.waiting === undefined) this.#lookUp(name, known)
    known.waiting!.push(onResult)
  }

  #splitByKind(limits: HostLimits): LimitsByKind {
    const known = this.#limitsByKind.get(limits)
    if (known !== undefined) return known
    const sorted = { addresses: new Map<string, number>(), names: new Map<string, number>() }
    for (const [text, limit] of limits) {
      const address = literalAddress(text)
      if (address === undefined) sorted.names.set(text, limit)
      else sorted.addresses.set(address, Math.min(limit, sorted.addresses.get(address) ?? limit))
    }
    this.#limitsByKind.set(limits, sorted)
    return sorted
  }

  #refreshedEntry(name: string): HostEntry {
    const known = this.#cachedEntry(name)
    const isOld = this.#options.clock.monotonic() - known.requestedAt >= REFRESH_MS
    if (!isOld || known.waiting !== undefined) return known
    const isFirst = known.addresses === undefined
    this.#lookUp(name, known)
    known.waiting!.push((isFound) => {
      if (isFound || !isFirst) return
      this.#options.warn(
        `cannot resolve host name ${name}. Its connection limit will apply once the name ` +
          'resolves.',
      )
    })
    return known
  }

  #cachedEntry(name: string): HostEntry {
    let known = this.#names.get(name)
    if (known !== undefined) return known
    if (this.#names.size >= MAX_NAMES) this.#names.delete(this.#names.keys().next().value!)
    known = { addresses: undefined, requestedAt: -Infinity, waiting: undefined }
    this.#names.set(name, known)
    return known
  }

  #lookUp(name: string, known: HostEntry): void {
    const { clock, network } = this.#options
    const waiting: NonNullable<HostEntry['waiting']> = []
    known.waiting = waiting
    const onResponse = (found: readonly string[]): void => {
      known.waiting = undefined
      known.requestedAt = clock.monotonic()
      // Keep the old addresses if the lookup fails, so that a DNS outage does not lift a limit.
      if (found.length > 0) known.addresses = found.flatMap((text) => literalAddress(text) ?? [])
      known.addresses ??= []
      for (const onResult of waiting) onResult(found.length > 0)
    }
    if (network.resolve === undefined) clock.endOfTurn(() => onResponse([]))
    else network.resolve(name, onResponse)
  }
}
