// Routes request frames to handlers: reads the header, finds the handler, decodes the request and
// serves it. An unsupported API key or version closes the connection, except for ApiVersions, which
// gets an error response. Compare `KafkaApis.handle` in Apache Kafka.
import { isRemovedVersion } from '../../../../protocol/removed-versions.ts'
import { reader } from '../../../../protocol/schema/codec.ts'
import { readRequestHeaderInto, type ReusedHead } from '../../../../protocol/wire/header.ts'
import { Reader } from '../../../../protocol/wire/reader.ts'
import type { Connection, StartResult } from '../../../net/connection.ts'
import type { ResponseSlot } from '../../../net/response-slot.ts'
import { unsupportedVersion } from '../18-api-versions.ts'
import {
  MAX_REJECTED_REQUEST_BYTES,
  handleRawSaslToken,
  rejectDuringAuthentication,
} from '../security/login.ts'
import type { Handler } from './handler.ts'
import type { Interceptor, InterceptorSlot } from './interceptor.ts'
import type { Node } from './node.ts'
import { capOn, type ReleaseCap } from './release-cap.ts'
import { removedVersionHandlers } from './removed-versions.ts'
import { encode, fillSlot, PendingRequest, type RequestTrace } from './pending-request.ts'
import type { CloseCause } from '../../../net/close-cause.ts'

const API_VERSIONS_KEY = 18

export class RequestDispatcher implements InterceptorSlot {
  interceptor: Interceptor | null
  readonly #node: Node
  /** Handlers by listener name, then by API key. */
  readonly #tables = new Map<string, readonly (Handler | undefined)[]>()
  /** The handlers of removed versions, by API key and then by version. */
  readonly #removedVersionHandlers: (readonly Handler[] | undefined)[] = []
  readonly #trace: RequestTrace
  /**
   * The header and the reader are reused for every request, so nothing may keep a reference to
   * them.
   */
  readonly #head: ReusedHead = { apiKey: 0, apiVersion: 0, correlationId: 0, clientId: null }
  readonly #input = Reader.remembering()

  constructor(node: Node, trace: RequestTrace, interceptor: Interceptor | null = null) {
    this.#node = node
    this.#trace = trace
    this.interceptor = interceptor
  }

  completeFetches(): void {
    for (const request of this.#node.parked.list()) if (request.isFetch) request.stop()
  }

  endDelays(): void {
    for (const request of this.#node.parked.list()) request.endDelay?.()
  }

  #tableOf(listener: string): readonly (Handler | undefined)[] {
    const known = this.#tables.get(listener)
    if (known !== undefined) return known
    const table: (Handler | undefined)[] = []
    const handlers = this.#node.handlersOn(listener)
    const cap = this.#node.isControllerListener(listener) ? null : this.#node.releaseCap
    for (const handler of cap?.limit(handlers) ?? handlers) table[handler.api.key] = handler
    this.#tables.set(listener, table)
    return table
  }

  /**
   * Starts the request in frame[start..end): reads its header, finds the handler, decodes the
   * request and serves it. Throws MalformedFrame for invalid bytes, which closes the connection.
   */
  start(slot: ResponseSlot<Connection>, frame: Buffer, start: number, end: number): StartResult {
    const { connection } = slot
    // After SaslHandshake version 0, a frame holds a SASL token and has no header.
    if (connection.session?.takesBareTokens) {
      return handleRawSaslToken(this.#node, slot, frame.subarray(start, end))
    }
    const input = this.#input.reset(frame, start, end)
    const header = this.#readHeader(connection, input)
    const admission = this.#admit(slot, frame, start, end)
    if (admission !== 'admitted' && admission !== 'unauthenticated') return admission

    const handler = this.#findHandler(connection, header)
    if (!supports(handler, header.apiVersion)) {
      return this.#unsupported(slot, header, handler, admission === 'admitted')
    }
    // Like Apache Kafka, ignore bytes after the body. librdkafka 2.16 leaves three there when it
    // requests all topics (Metadata version 13).
    const request = reader(handler.encoding.request, header.apiVersion)(input)

    const serving = admission === 'admitted' ? handler : rejectDuringAuthentication(handler)
    const pending = new PendingRequest(this.#node, slot, serving, header)
    if (admission === 'unauthenticated') return pending.serve(request)
    this.#instrument(pending, request, end - start)
    if (this.interceptor === null) return pending.serve(request)
    return pending.intercept(this.interceptor, request, frame.subarray(start, end))
  }

  #readHeader(connection: Connection, input: Reader): ReusedHead {
    const header = this.#head
    header.clientId = connection.clientId
    readRequestHeaderInto(header, input)
    connection.clientId = header.clientId
    return header
  }

  /**
   * Decides from the header whether the request starts now. An interceptor may postpone it. If the
   * connection's authentication does not allow it, the connection is closed, except that a small
   * request during authentication is 'unauthenticated': it is decoded only to get an error response.
   */
  #admit(
    slot: ResponseSlot<Connection>,
    frame: Buffer,
    start: number,
    end: number,
  ): 'admitted' | 'unauthenticated' | StartResult {
    const { connection } = slot
    const { apiKey } = this.#head
    const waiting = this.interceptor?.waitingList?.(connection, apiKey)
    if (waiting !== undefined) {
      waiting.push(connection.postpone(slot, frame.subarray(start, end)))
      return 'pending'
    }
    const { session } = connection
    const rejection = session?.rejection(apiKey)
    if (rejection === undefined) return 'admitted'
    const getsResponse = session!.isWithinLogin && end - start <= MAX_REJECTED_REQUEST_BYTES
    const cause = session!.isBeforeLogin ? 'missing-sasl' : 'authentication'
    return getsResponse ? 'unauthenticated' : reject(slot, rejection, cause)
  }

  /** Returns the handler for the API key, even if it does not support the version. */
  #findHandler(connection: Connection, header: ReusedHead): Handler | undefined {
    const handler = this.#tableOf(connection.listenerName)[header.apiKey]
    if (supports(handler, header.apiVersion)) return handler
    // samsa.like limits the versions in the table. Connections that are exempt from that limit are
    // checked for only here, which keeps the check off the normal path.
    const cap = capOn(this.#node, connection)
    if (cap === null) return this.#uncappedHandler(connection, header)
    return this.#handlerForVersion(cap, handler, header)
  }

  /** Attaches telemetry, quotas, the request log and the observer, each only if it is in use. */
  #instrument(pending: PendingRequest, request: unknown, bytes: number): void {
    const { telemetry, metadata, observer } = this.#node
    if (telemetry !== undefined) pending.count(telemetry, request)
    if (metadata.image().quotas.size > 0) pending.measure(bytes)
    if (this.#trace.isEnabled()) pending.trace(this.#trace, request)
    if (observer !== undefined) pending.observe(observer, request)
  }

  #uncappedHandler({ listenerName }: Connection, { apiKey }: ReusedHead): Handler | undefined {
    return this.#node.handlersOn(listenerName).find(({ api }) => api.key === apiKey)
  }

  /** Returns the handler of a removed version that the release serves, or else `handler`. */
  #handlerForVersion(
    cap: ReleaseCap,
    handler: Handler | undefined,
    header: ReusedHead,
  ): Handler | undefined {
    if (handler === undefined || !cap.servesRemovedVersions(handler.api)) return handler
    const removed = (this.#removedVersionHandlers[header.apiKey] ??=
      removedVersionHandlers(handler))
    return removed[header.apiVersion] ?? handler
  }

  /** Rejects a request with an unsupported API key or version. */
  #unsupported(
    slot: ResponseSlot<Connection>,
    header: ReusedHead,
    handler: Handler | undefined,
    mayRespond: boolean,
  ): StartResult {
    const cap = capOn(this.#node, slot.connection)
    const setting = cap === null ? '' : ` with samsa.like=${cap.release}`
    if (handler === undefined) {
      return reject(slot, `API key ${header.apiKey} is not supported on this listener${setting}`)
    }
    if (header.apiKey !== API_VERSIONS_KEY || !mayRespond) {
      const isRemoved = isRemovedVersion(handler.api, header.apiVersion)
      if (isRemoved) {
        const exchange = {
          node: this.#node,
          clientId: header.clientId,
          connection: slot.connection,
        }
        this.#node.observer?.sentRemovedVersion(exchange, handler.api, header.apiVersion)
      }
      const min = cap?.servesRemovedVersions(handler.api) === true ? 0 : handler.min
      const hint = isRemoved ? '. Apache Kafka 4.0 removed it, and samsa.like=3.9 serves it' : ''
      return reject(
        slot,
        `unsupported ${handler.api.name} version ${header.apiVersion} (supported versions` +
          `${setting}: ${min}-${handler.max})${hint}`,
        'unsupported-version',
      )
    }
    const response = unsupportedVersion([handler])
    encode(handler, 0, header.correlationId, response)
    fillSlot(slot, undefined)
    return 'responded'
  }
}

function supports(handler: Handler | undefined, version: number): handler is Handler {
  return handler !== undefined && version >= handler.min && version <= handler.max
}

function reject(slot: ResponseSlot<Connection>, why: string, cause?: CloseCause): StartResult {
  slot.closeConnection(why, cause)
  return 'responded'
}
