// How many connections may come in a second (KIP-612): to the broker, to one listener, from one
// address. A connection too many to a listener is served later; one too many from an address is
// closed without an answer, after as long a time.
import type { Clock } from '../../../base/clock.ts'
import type { MetadataImage } from '../controller/image.ts'
import type { Admission } from '../../net/gate.ts'
import type { HostLimits, HostNames } from '../../net/host-names.ts'
import { type RateWindow, WindowedRate } from './windowed-rate.ts'

/** Addresses whose connections are counted; of more, the one that came first starts anew. */
const MOST_ADDRESSES = 10_000
/** A connection that would wait longer is refused: clients give up by then, and the turns of those
 * that have left would pile up without end. */
const LONGEST_WAIT_MS = 30_000

export interface ConnectionRatesOptions {
  readonly clock: Clock
  readonly window: RateWindow
  /** max.connection.creation.rate for all listeners, and `listener.name.<listener>.` for one;
   * Infinity: no limit. */
  limits(listener: string): { readonly ofBroker: number; readonly ofListener: number }
  quotas(): MetadataImage['quotas']
  readonly names: HostNames
}

/** The connection_creation_rate in the quotas of one image. */
interface AddressQuotas {
  readonly of: MetadataImage['quotas']
  readonly ofHosts: HostLimits
  readonly usual: number | undefined
}

const AT_ONCE: Admission = { waitMs: 0 }

export class ConnectionRates {
  readonly #options: ConnectionRatesOptions
  /** By listener; that of the broker has no name. */
  readonly #paces = new Map<string, Pace>()
  readonly #addresses = new Map<string, WindowedRate>()
  #quotas: AddressQuotas | undefined

  constructor(options: ConnectionRatesOptions) {
    this.#options = options
  }

  /** A connection from `host` was accepted. Quotas of addresses do not hold up controllers. */
  arrived(host: string, listener: string, isController = false): Admission {
    const { ofHosts, usual } = this.#addressQuotas()
    const { names } = this.#options
    const ofAddress = isController ? undefined : (names.limitOf(host, ofHosts) ?? usual)
    const tooSoonMs = ofAddress === undefined ? 0 : this.#countAddress(host, ofAddress)
    if (tooSoonMs > 0) {
      const refusal = `connection_creation_rate is ${ofAddress} for ${host}`
      return { waitMs: tooSoonMs, refusal }
    }
    const { ofBroker, ofListener } = this.#options.limits(listener)
    if (ofBroker === Infinity && ofListener === Infinity) return AT_ONCE
    const now = this.#options.clock.monotonic()
    const paces = [this.#pace('', ofBroker), this.#pace(listener, ofListener)].flat()
    const jammed = paces.find(({ pace }) => pace.queuedMs(now) > LONGEST_WAIT_MS)
    if (jammed === undefined) {
      return { waitMs: Math.max(...paces.map(({ pace, perSecond }) => pace.next(perSecond, now))) }
    }
    const refusal = `max.connection.creation.rate is ${jammed.perSecond}, and too many wait`
    return { waitMs: 0, refusal }
  }

  /** Settles when the names among the quotas are resolved. */
  prepare(): Promise<void> {
    return this.#options.names.prepare(this.#addressQuotas().ofHosts)
  }

  #addressQuotas(): AddressQuotas {
    const quotas = this.#options.quotas()
    if (this.#quotas?.of !== quotas) this.#quotas = addressQuotas(quotas)
    return this.#quotas
  }

  /** Milliseconds too early; a connection that is refused does not count. */
  #countAddress(host: string, perSecond: number): number {
    const { clock, window } = this.#options
    let rate = this.#addresses.get(host)
    if (rate === undefined) {
      const { size } = this.#addresses
      if (size >= MOST_ADDRESSES) this.#addresses.delete(this.#addresses.keys().next().value!)
      rate = new WindowedRate(window)
      this.#addresses.set(host, rate)
    }
    const now = clock.monotonic()
    rate.record(1, now)
    const ms = Math.min(rate.excessMs(perSecond, now), window.sampleMs)
    if (ms > 0) rate.record(-1, now)
    return ms
  }

  /** None where there is no limit. */
  #pace(scope: string, perSecond: number): { pace: Pace; perSecond: number }[] {
    if (perSecond === Infinity) return []
    let pace = this.#paces.get(scope)
    if (pace === undefined) {
      pace = new Pace(this.#options.window)
      this.#paces.set(scope, pace)
    }
    return [{ pace, perSecond }]
  }
}

/** Connections one behind the other. */
class Pace {
  readonly #window: RateWindow
  readonly #rate: WindowedRate
  /** When the last one is served. */
  #lastAt = 0

  constructor(window: RateWindow) {
    this.#window = window
    this.#rate = new WindowedRate(window)
  }

  /** Milliseconds until all that wait are served. */
  queuedMs(now: number): number {
    return this.#lastAt - now
  }

  /** Milliseconds until one more may be served. */
  next(perSecond: number, now: number): number {
    const at = Math.max(now, this.#lastAt)
    this.#rate.record(1, at)
    this.#lastAt = at + Math.min(this.#rate.excessMs(perSecond, at), this.#window.sampleMs)
    return this.#lastAt - now
  }
}

function addressQuotas(quotas: MetadataImage['quotas']): AddressQuotas {
  const ofHosts = new Map<string, number>()
  let usual: number | undefined
  for (const { entity, values } of quotas.values()) {
    const perSecond = values.get('connection_creation_rate')
    if (perSecond === undefined || entity[0]?.entityType !== 'ip') continue
    const { entityName } = entity[0]
    if (entityName === null) usual = perSecond
    else ofHosts.set(entityName, perSecond)
  }
  return { of: quotas, ofHosts, usual }
}
