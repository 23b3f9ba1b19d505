// The way from one node to another: connects when there is something to ask, learns the versions of
// the other side, and asks in the highest that both know. When the connection is lost every open
// request fails, and the next one connects anew. Works with callbacks, so that it runs on a
// virtual clock. Whom to ask, and when to try again, is the caller's affair.
import { ApiVersions } from '../../protocol/api/18-api-versions.ts'
import { errorName, errors } from '../../protocol/errors.ts'
import type { DraftOf, Read, Shape } from '../../protocol/schema/field.ts'
import type { Api, ResponseOf } from '../../protocol/schema/message.ts'
import type { VersionRange } from '../../protocol/schema/versions.ts'
import { Unencodable } from '../../protocol/wire/writer.ts'
import { versionsCall } from './negotiation.ts'
import { Peer, PeerError, type PeerOptions, type Replied } from './peer.ts'

/** The other node has no version of the API in common with this one, or refuses to name any. */
export class UnsupportedApi extends Error {
  override readonly name = 'UnsupportedApi'
}

export interface LinkCall<Q extends Shape, R extends Shape> {
  readonly api: Api<Q, R>
  /** Built for the version that is used: a field that it lacks may need another value. `theirs` are
   * the versions of the other side by API key, for a request inside of this one. Where an older
   * version cannot carry the request, or the one inside, the call fails with Unencodable. */
  draft(version: number, theirs: ReadonlyMap<number, VersionRange>): DraftOf<Q>
  /** The newest version that the draft fits; all by default. */
  readonly newest?: number | undefined
  readonly timeoutMs?: number
  /** The reply's bytes are copied, so that it may be kept; otherwise they are borrowed. */
  readonly isKept?: boolean
  /** The caller deals with Unencodable in another way than by trying again: it is not logged. */
  readonly expectsOlder?: boolean
}

export interface LinkOptions extends PeerOptions {
  /** The other side closed an open connection. */
  lost?(reason: PeerError): void
  /** A line for the log: the other side's versions cannot carry a request. */
  note?(line: string): void
}

export class Link {
  readonly #options: LinkOptions
  #peer: Peer | undefined
  /** undefined until the other side has named its versions. */
  #ranges: ReadonlyMap<number, VersionRange> | undefined
  /** Calls made before that. */
  #waiting: { readonly send: (peer: Peer) => void; readonly fail: (error: Error) => void }[] = []
  /** The requests of which `note` was told, by API and version: callers try again without end. */
  readonly #noted = new Set<string>()
  #isClosed = false

  constructor(options: LinkOptions) {
    this.#options = options
  }

  /** `done` is called once, never synchronously. */
  call<Q extends Shape, R extends Shape>(
    call: LinkCall<Q, R>,
    done: (result: Replied<Read<R>>) => void,
  ): void {
    const { clock, maxInFlight } = this.#options
    const peer = this.#peer ?? this.#connect()
    if (this.#ranges !== undefined) this.#send(peer, call, done)
    else if (this.#waiting.length < maxInFlight) {
      this.#waiting.push({ send: (open) => this.#send(open, call, done), fail: done })
    } else {
      const why = `${maxInFlight} requests wait for the connection already`
      const error = new PeerError('TOO_MANY_REQUESTS', why)
      clock.endOfTurn(() => done(error))
    }
  }

  /** Closes the connection; open requests fail. A later call connects again, unless `forGood`. */
  close(forGood = true): void {
    this.#isClosed ||= forGood
    this.#peer?.close()
  }

  #send<Q extends Shape, R extends Shape>(
    peer: Peer,
    call: LinkCall<Q, R>,
    done: (result: Replied<Read<R>>) => void,
  ): void {
    const { api, newest = api.versions.max } = call
    const theirs = this.#ranges?.get(api.key)
    const version = Math.min(theirs?.max ?? -1, newest)
    if (version < Math.max(theirs?.min ?? 0, api.versions.min)) {
      const { host, port } = peer.address
      const error = new UnsupportedApi(`${host}:${port} has no version of ${api.name} in common`)
      this.#noteOnce(api.name, `${error.message} with this node; such requests fail`)
      this.#options.clock.endOfTurn(() => done(error))
      return
    }
    const { timeoutMs, isKept = false } = call
    let draft
    try {
      draft = call.draft(version, this.#ranges!)
      const limit = timeoutMs !== undefined && { timeoutMs }
      peer.call({ api, version, draft, isKept, ...limit }, done)
    } catch (error) {
      // What the newest version cannot carry is a fault of this node, not the age of the other.
      const isOurs = draft !== undefined && version === newest
      if (isOurs || !(error instanceof Unencodable)) throw error
      if (call.expectsOlder !== true) {
        const { host, port } = peer.address
        const older = `${host}:${port} knows ${api.name} only up to version ${version}`
        const line = `${older}; such requests fail until it is upgraded: ${error.message}`
        this.#noteOnce(`${api.name} ${version}`, line)
      }
      this.#options.clock.endOfTurn(() => done(error))
    }
  }

  #noteOnce(request: string, line: string): void {
    if (this.#noted.has(request)) return
    this.#noted.add(request)
    this.#options.note?.(line)
  }

  #connect(): Peer {
    const peer = new Peer(this.#options)
    this.#peer = peer
    peer.whenClosed((reason) => this.#closed(peer, reason))
    if (this.#isClosed) peer.close()
    else this.#negotiate(peer, ApiVersions.versions.max)
    return peer
  }

  #closed(peer: Peer, reason: PeerError): void {
    if (this.#peer !== peer) return
    this.#peer = undefined
    this.#ranges = undefined
    const waiting = this.#waiting
    this.#waiting = []
    for (const { fail } of waiting) fail(reason)
    if (reason.code === 'CONNECTION_LOST') this.#options.lost?.(reason)
  }

  #negotiate(peer: Peer, version: number): void {
    peer.call(versionsCall(version), (result) => {
      // A peer without an answer is closed, and tells so itself.
      if (!('reply' in result)) return
      const { errorCode, apiKeys } = result.reply
      if (errorCode === errors.UNSUPPORTED_VERSION && version > 0) {
        const range = apiKeys.find(({ apiKey }) => apiKey === ApiVersions.key)
        this.#negotiate(peer, Math.min(version - 1, range?.maxVersion ?? 0))
      } else if (errorCode === errors.NONE) this.#opened(peer, apiKeys)
      else this.#refused(peer, errorCode)
    })
  }

  #opened(peer: Peer, apiKeys: ResponseOf<typeof ApiVersions>['apiKeys']): void {
    if (this.#peer !== peer) return
    this.#ranges = new Map(
      apiKeys.map(({ apiKey, minVersion: min, maxVersion: max }) => [apiKey, { min, max }]),
    )
    const waiting = this.#waiting
    this.#waiting = []
    for (const { send } of waiting) send(peer)
  }

  #refused(peer: Peer, errorCode: number): void {
    const { host, port } = peer.address
    const error = new UnsupportedApi(`${host}:${port} refused ApiVersions: ${errorName(errorCode)}`)
    const waiting = this.#waiting
    this.#waiting = []
    for (const { fail } of waiting) fail(error)
    peer.close()
  }
}
