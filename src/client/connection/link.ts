// A connection to one broker that starts with an ApiVersions request to negotiate API versions.
// Request timeouts are extended while the broker throttles the connection.
import { Produce } from '../../../protocol/api/00-produce.ts'
import { ApiVersions } from '../../../protocol/api/18-api-versions.ts'
import { errors } from '../../../protocol/errors.ts'
import type { DraftOf, Read, Shape } from '../../../protocol/schema/field.ts'
import type { Api, ResponseOf } from '../../../protocol/schema/message.ts'
import type { VersionRange } from '../../../protocol/schema/versions.ts'
import { versionsCall } from '../../net/negotiation.ts'
import { Peer, PeerError } from '../../net/peer.ts'
import type { Call, PeerOptions } from '../../net/peer.ts'
import { describeSilence, type OnSilence, REPORT_SILENCE_MS } from '../../net/silence.ts'
import { ClientError, KafkaError } from '../errors.ts'
import { formatAddress } from '../printed-command.ts'

/**
 * The first version of each API (by key) in which the client must wait out the throttle time. In
 * older versions the broker delays the response instead, so the throttle is over when the response
 * arrives. Only Produce (0) and Fetch (1) are listed, because only they are throttled for long. For
 * other APIs, the client assumes in every version that the throttle time is still to come.
 */
const CLIENT_THROTTLE_VERSIONS: Readonly<Record<number, number>> = { 0: 6, 1: 8 }

/** A broker holds these requests until records arrive or other members of the group are ready. */
const LONG_POLLS: ReadonlySet<string> = new Set(['Fetch', 'JoinGroup', 'ShareFetch', 'SyncGroup'])

type ApiDescriptor = Pick<Api, 'key' | 'name' | 'versions'>

export interface LinkCall<Q extends Shape, R extends Shape> extends Omit<Call<Q, R>, 'version'> {
  /**
   * The API version to use. Default: the highest version that both the client and the broker
   * support.
   */
  readonly version?: number
  /** Caps the negotiated version, for a request that later versions cannot express. */
  readonly maxVersion?: number
}

export interface LinkOptions extends PeerOptions {
  /** The total time allowed for connecting and negotiating API versions. */
  readonly setupTimeoutMs?: number | undefined
  readonly onSilence?: OnSilence | undefined
}

export class Link {
  readonly peer: Peer
  readonly #ranges = new Map<number, VersionRange>()
  readonly #options: LinkOptions
  #features: ResponseOf<typeof ApiVersions>['finalizedFeatures'] = []
  /** Monotonic time until which the broker reads nothing from this connection. */
  #throttledUntil = -Infinity
  /** Set when a request has timed out, which closes the connection. */
  #timeout: PeerError | undefined
  #hasSentWithoutAcks = false
  #pendingLongPolls = 0

  private constructor(options: LinkOptions) {
    this.#options = options
    this.peer = new Peer(options)
  }

  /**
   * Connects and negotiates API versions. Rejects with PeerError, KafkaError or ClientError.
   * `onCreated` receives the connection before it is established, so that the caller can close it
   * early.
   */
  static async open(options: LinkOptions, onCreated?: (peer: Peer) => void): Promise<Link> {
    const link = new Link(options)
    onCreated?.(link.peer)
    const { clock, address, setupTimeoutMs: ms } = options
    let timeoutError: PeerError | undefined
    const giveUp = (): void => {
      const what = `${address.host}:${address.port}: no response within ${ms} ms`
      timeoutError = new PeerError('REQUEST_TIMED_OUT', what)
      link.peer.close()
    }
    const alarm = ms === undefined ? undefined : clock.at(clock.monotonic() + ms, giveUp)
    try {
      await link.#negotiate()
    } catch (error) {
      link.peer.close()
      throw timeoutError ?? error
    } finally {
      alarm?.cancel()
    }
    return link
  }

  isOpen(): boolean {
    return this.peer.state() === 'open'
  }

  /** Whether `send` was used. The broker rejects such a request by closing the connection. */
  get hasSentWithoutAcks(): boolean {
    return this.#hasSentWithoutAcks
  }

  /**
   * Returns the version range that the broker advertises for an API, or undefined if it does not
   * support the API.
   */
  range(api: { readonly key: number }): VersionRange | undefined {
    return this.#ranges.get(api.key)
  }

  /**
   * Returns the finalized level that a cluster feature had when the connection was opened, or 0 if
   * it had none.
   */
  featureLevel(feature: string): number {
    return this.#features.find(({ name }) => name === feature)?.maxVersionLevel ?? 0
  }

  /**
   * Returns the highest version up to `maxVersion` that both sides support, or undefined if there
   * is none.
   */
  version(api: ApiDescriptor, maxVersion = Infinity): number | undefined {
    const theirs = this.range(api)
    if (theirs === undefined) return undefined
    const highest = Math.min(theirs.max, api.versions.max, maxVersion)
    return highest >= Math.max(theirs.min, api.versions.min) ? highest : undefined
  }

  /**
   * Returns how many more milliseconds the broker will throttle this connection because of a quota
   * (KIP-219).
   */
  throttledMs(): number {
    return Math.max(0, this.#throttledUntil - this.#options.clock.monotonic())
  }

  /**
   * Sends a request and returns the response, whose buffers the caller may keep. Rejects with
   * PeerError or ClientError.
   */
  async call<Q extends Shape, R extends Shape>(call: LinkCall<Q, R>): Promise<Read<R>> {
    const { api } = call
    const version = call.version ?? this.#versionOrThrow(api, call.maxVersion)
    const theirMax = this.range(api)?.max ?? Infinity
    // Fail here, because the broker would close the connection, which looks like an outage and
    // would be retried.
    if (version > theirMax && api.key !== ApiVersions.key) {
      throw this.#unsupported(`supports ${api.name} only up to version ${theirMax}, not ${version}`)
    }
    try {
      return await this.#exchange({ ...call, version, isKept: true })
    } catch (error) {
      const { code, message } = error as { readonly code?: string; readonly message: string }
      if (code !== 'UNENCODABLE' || version !== theirMax || version === api.versions.max)
        throw error
      throw this.#unsupported(`supports ${api.name} only up to version ${version} (${message})`)
    }
  }

  /**
   * Sends a request that has no response (Produce with acks=0), and resolves when the operating
   * system has taken it. Rejects with PeerError if the connection is closed before then.
   */
  async send<Q extends Shape, R extends Shape>(api: Api<Q, R>, draft: DraftOf<Q>): Promise<void> {
    const { clock, deadlines, requestTimeoutMs } = this.#options
    const version = this.#versionOrThrow(api)
    this.#hasSentWithoutAcks = true
    const deadline = deadlines.set(clock.monotonic() + requestTimeoutMs, () =>
      this.#timeOut(`could not send ${api.name} v${version} within ${requestTimeoutMs} ms`),
    )
    try {
      await new Promise<void>((resolve) => this.peer.send(api, version, draft, resolve))
    } finally {
      deadlines.cancel(deadline)
    }
    if (this.isOpen()) return
    const what = `${this.#name()}: the connection was closed while sending ${api.name}`
    throw this.#timeout ?? new PeerError('CONNECTION_LOST', what)
  }

  #versionOrThrow(api: ApiDescriptor, maxVersion?: number): number {
    const version = this.version(api, maxVersion)
    if (version !== undefined) return version
    const why = `${this.#name()} does not support any version of ${api.name} that this client supports`
    throw Object.assign(new ClientError('UNSUPPORTED_VERSION', why), { api: api.name })
  }

  #unsupported(reason: string): ClientError {
    return new ClientError('UNSUPPORTED_VERSION', `${this.#name()} is too old: it ${reason}`)
  }

  #name(): string {
    return `${this.peer.address.host}:${this.peer.address.port}`
  }

  /**
   * Sends a request with a timeout. The timeout is tracked here rather than in the peer because
   * throttling extends it.
   */
  #exchange<Q extends Shape, R extends Shape>(call: Call<Q, R>): Promise<Read<R>> {
    const { clock, deadlines, requestTimeoutMs } = this.#options
    const timeoutMs = call.timeoutMs ?? requestTimeoutMs
    return new Promise((resolve, reject) => {
      this.peer.call({ ...call, timeoutMs: Infinity }, (result) => {
        deadlines.cancel(deadline)
        stopWatching?.()
        if (!('response' in result)) return reject(this.#timeout ?? result)
        const { throttleTimeMs = 0 } = result.response as { readonly throttleTimeMs?: number }
        if (throttleTimeMs > 0 && call.version >= (CLIENT_THROTTLE_VERSIONS[call.api.key] ?? 0)) {
          this.#throttledUntil = Math.max(this.#throttledUntil, clock.monotonic() + throttleTimeMs)
        }
        resolve(result.response)
      })
      const stopWatching = this.#watchForSilence(call.api)
      const expire = (): void => {
        const postponed = this.#throttledUntil + timeoutMs
        if (postponed > clock.monotonic()) {
          deadline = deadlines.set(postponed, expire)
          return
        }
        this.#timeOut(`no response to ${call.api.name} v${call.version} within ${timeoutMs} ms`)
      }
      let deadline = deadlines.set(clock.monotonic() + timeoutMs, expire)
    })
  }

  /** Long polls and quotas also delay later requests, so silence is expected during them. */
  #watchForSilence(api: ApiDescriptor): (() => void) | undefined {
    const { clock, deadlines, address, onSilence } = this.#options
    if (onSilence === undefined) return undefined
    if (LONG_POLLS.has(api.name)) {
      this.#pendingLongPolls++
      return () => this.#pendingLongPolls--
    }
    if (this.#pendingLongPolls > 0) return undefined
    const report = (): void => {
      const dueAt = this.#throttledUntil + REPORT_SILENCE_MS
      if (dueAt > clock.monotonic()) deadline = deadlines.set(dueAt, report)
      else onSilence(describeSilence(formatAddress(address)))
    }
    let deadline = deadlines.set(clock.monotonic() + REPORT_SILENCE_MS, report)
    return () => deadlines.cancel(deadline)
  }

  #timeOut(what: string): void {
    this.#timeout ??= new PeerError('REQUEST_TIMED_OUT', `${this.#name()}: ${what}`)
    this.peer.close()
  }

  async #negotiate(): Promise<void> {
    let version = ApiVersions.versions.max
    let response = await this.#send(version)
    if (response.errorCode === errors.UNSUPPORTED_VERSION) {
      const range = response.apiKeys.find(({ apiKey }) => apiKey === ApiVersions.key)
      version = Math.min(version, range?.maxVersion ?? 0)
      response = await this.#send(version)
    }
    if (response.errorCode !== errors.NONE) throw new KafkaError(response.errorCode, 'ApiVersions')
    this.#features = response.finalizedFeatures
    for (const { apiKey, minVersion, maxVersion } of response.apiKeys) {
      this.#ranges.set(apiKey, { min: minVersion, max: maxVersion })
    }
    if ((this.range(Produce)?.max ?? Infinity) < Produce.versions.min) {
      throw this.#unsupported('predates Apache Kafka 0.11, the oldest supported version')
    }
  }

  #send(version: number): Promise<ResponseOf<typeof ApiVersions>> {
    return firstExchange(this.peer, versionsCall(version))
  }
}

function firstExchange<Q extends Shape, R extends Shape>(
  peer: Peer,
  call: Call<Q, R>,
): Promise<Read<R>> {
  return new Promise((resolve, reject) => {
    peer.call(call, (result) => {
      if ('response' in result) resolve(result.response)
      else reject(result)
    })
  })
}
