// The control port, which offers TestKafka over HTTP to tests in any language. It rejects requests
// from web pages: a page in a local browser can send requests to localhost, but its headers reveal
// its origin.
//
// A TCP half-close counts as a disconnect, so it cancels a /wait or ?follow=true request. A request
// body has the nesting limit of json-nesting.ts.
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { isError, isObject } from '../../../base/built-in-types.ts'
import { systemClock } from '../../../base/clock.ts'
import { ClientError, KafkaError } from '../../client/errors.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import {
  endResponse,
  disconnectSignal,
  HALF_CLOSED,
  readBody,
  writePart,
} from '../../net/http-messages.ts'
import { httpServer } from '../../net/http-server.ts'
import type { Address } from '../../net/network.ts'
import { mayBeJson, crossOriginError } from '../../net/cross-origin.ts'
import { openPort } from '../../net/open-port.ts'
import { routeFinder } from '../../net/rest/routes.ts'
import { RestError } from '../../net/rest/exchange.ts'
import { parseJsonBody } from '../../net/rest/json-body.ts'
import { BASIC_CHALLENGE, hasToken } from '../../net/token.ts'
import { rejectName } from '../arguments/arguments.ts'
import { routes } from './control-routes.ts'
import { type ControlRequest, Lines, type Route } from './route.ts'
import type { Clusters } from './clusters.ts'
import type { TestKafka } from '../kafka.ts'
import { openApi } from './open-api.ts'
import { ParallelWorkers } from './parallel-workers.ts'
import { WaitTimeout } from '../waits/waits.ts'

export interface ControlPort {
  readonly address: Address
  stop(): Promise<void>
}

const MAX_BODY_BYTES = 64 * 1024 * 1024
const TOKEN_REQUIRED =
  'The control port requires a token. Send the header "Authorization: Bearer TOKEN". The ' +
  'broker prints the token at startup, or you can set it with SAMSA_TOKEN.'

/** The clusters behind the port, and the one that serves a request without a cluster name. */
export interface ControlTarget {
  readonly clusters: Clusters
  /**
   * Selects the cluster by the caller's port (`from`) and the control port (`to`). Default: the
   * first cluster.
   */
  readonly kafkaOf?: (connection: { from: number; to: number }) => Promise<TestKafka>
}

/**
 * Opens the control port. Requests wait until `target` resolves, and must carry `token` if one is
 * given. Rejects with Node's error, such as EADDRINUSE or EACCES.
 */
export async function openControlPort(
  target: ControlTarget | Promise<ControlTarget>,
  { host, port }: Address,
  version: string,
  token?: string,
): Promise<ControlPort & { wasUsed(): boolean }> {
  let wasUsed = false
  const workers = new ParallelWorkers()
  // Idle connections stay open. Otherwise a client could send a POST just as the server closes the
  // connection, and would not retry it. Java then fails with 'header parser received no bytes'.
  const server = httpServer({ clock: systemClock(), keepsIdle: true }, (request, response) => {
    wasUsed = true
    if (token === undefined || hasToken(request, token)) {
      void serve(target, request, response, { version, workers })
    } else fail(response, 401, TOKEN_REQUIRED, BASIC_CHALLENGE)
  })
  return {
    address: { host, port: await openPort(server, { host, port }) },
    wasUsed: () => wasUsed,
    stop: () => closeServer(server),
  }
}

function closeServer(server: Server): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve())
    server.closeAllConnections()
  })
}

/** Handles one request. Errors become responses, so the promise never rejects. */
async function serve(
  target: ControlTarget | Promise<ControlTarget>,
  request: IncomingMessage,
  response: ServerResponse,
  { version, workers }: { readonly version: string; readonly workers: ParallelWorkers },
): Promise<void> {
  const signal = disconnectSignal(request, response)
  try {
    const rejection = crossOriginError(request)
    if (rejection !== undefined) return fail(response, 403, rejection)
    const url = new URL(request.url ?? '/', 'http://localhost')
    if (request.method === 'GET' && url.pathname === '/openapi.json') {
      return respond(response, openApi(routes, version))
    }
    const { cluster, pathname } = clusterIn(url.pathname)
    const found = routeTo(request.method ?? '', pathname)
    const { body, bodyText } = await bodyOf(request, response)
    const known = await target
    const { clusters } = known
    const requested: ControlRequest = {
      path: found.path,
      query: url.searchParams,
      body,
      bodyText,
      signal,
      clusters,
      origin: `http://${request.headers.host}`,
    }
    const kafka =
      cluster === undefined ? await kafkaFor(known, request) : (await clusters.named(cluster)).kafka
    rejectUnknownInput(found.route, requested)
    workers.observe(request, found.route, kafka)
    const result = await found.route.run(kafka, requested)
    if (result instanceof Lines) await respondWithLines(response, result)
    else respond(response, result)
  } catch (error) {
    if (response.destroyed) return
    const isCancelled = signal.aborted && error === signal.reason
    if (response.headersSent) response.destroy()
    else if (isCancelled) fail(response, 400, HALF_CLOSED)
    else fail(response, statusOf(error), errorMessageOf(error))
  }
}

/** Throws StartFailure for a query parameter or a body field that the route would ignore. */
function rejectUnknownInput(route: Route, { query, body }: ControlRequest): void {
  const check = (kind: string, names: Iterable<string>, known: object = {}): void => {
    for (const name of names) {
      if (Object.hasOwn(known, name)) continue
      const message = `Unknown ${kind} ${name} of ${route.method} ${route.path}`
      rejectName(message, name, Object.keys(known), 'see /openapi.json')
    }
  }
  check('query parameter', query.keys(), route.query)
  // A route whose schema lists no properties validates its body itself.
  const properties = route.body === undefined ? {} : route.body['properties']
  if (properties !== undefined && isObject(body))
    check('field', Object.keys(body), properties as object)
}

/** Splits off the prefix /clusters/NAME, under which every route is also available. */
function clusterIn(pathname: string): { readonly cluster?: string; readonly pathname: string } {
  const [, cluster, rest] = /^\/clusters\/([^/]+)(\/.+)$/.exec(pathname) ?? []
  return cluster === undefined
    ? { pathname }
    : { cluster: decodeURIComponent(cluster), pathname: rest! }
}

/**
 * Caches the cluster of each connection. Finding the calling process takes some milliseconds, and
 * clients reuse connections.
 */
const kafkaByConnection = new WeakMap<object, Promise<TestKafka>>()

function kafkaFor(
  { clusters, kafkaOf }: ControlTarget,
  { socket }: IncomingMessage,
): TestKafka | Promise<TestKafka> {
  const { remotePort: from, localPort: to } = socket
  if (kafkaOf === undefined || from === undefined || to === undefined) return clusters.first
  const known = kafkaByConnection.get(socket)
  if (known !== undefined) return known
  const found = kafkaOf({ from, to })
  kafkaByConnection.set(socket, found)
  found.catch(() => kafkaByConnection.delete(socket))
  return found
}

const findRoute = routeFinder(
  Object.fromEntries(routes.map((route) => [`${route.method} ${route.path}`, route])),
  decodeURIComponent,
)

/** Returns the matching route and its path parameters. Throws RestError if there is none. */
function routeTo(
  method: string,
  pathname: string,
): { readonly route: Route; readonly path: ControlRequest['path'] } {
  const found = findRoute(method, pathname.split('/').slice(1))
  if ('target' in found) return { route: found.target, path: Object.fromEntries(found.parameters) }
  throw new RestError(
    404,
    found.methods.length > 0
      ? `${pathname} does not support ${method}: expected ${found.methods.join(' or ')}.`
      : `Unknown path ${pathname}. See /openapi.json for all paths.`,
  )
}

async function bodyOf(
  request: IncomingMessage,
  response: ServerResponse,
): Promise<Pick<ControlRequest, 'body' | 'bodyText'>> {
  const body = await readBody(request, response, MAX_BODY_BYTES)
  if (body === undefined) throw new RestError(413, 'The request body exceeds the limit of 64 MB.')
  if (body.length === 0) return { body: undefined, bodyText: '' }
  if (!mayBeJson(request)) {
    throw new RestError(415, 'The request body must be JSON, with Content-Type: application/json.')
  }
  const { value, text } = parseJsonBody(body)
  return { body: value, bodyText: text }
}

function statusOf(error: unknown): number {
  if (error instanceof RestError) return error.status
  if (error instanceof WaitTimeout) return 408
  if (error instanceof KafkaError) return error.code === 'UNKNOWN_TOPIC_OR_PARTITION' ? 404 : 409
  return error instanceof StartFailure || isError(error, URIError) ? 400 : 500
}

function errorMessageOf(error: unknown): string {
  const isOurs = error instanceof ClientError || statusOf(error) !== 500
  return isError(error) && isOurs ? error.message : `The request failed: ${String(error)}`
}

const HEADERS = { 'x-content-type-options': 'nosniff', 'cache-control': 'no-store' }

function respond(response: ServerResponse, result: unknown): void {
  if (result === undefined) {
    response.writeHead(204, HEADERS).end()
    return
  }
  response.writeHead(200, { ...HEADERS, 'content-type': 'application/json' })
  response.end(`${JSON.stringify(result, jsonReplacer)}\n`)
}

/** Lines are written once they reach this many characters, or at the end of their batch. */
const WRITE_LENGTH = 64 * 1024

async function respondWithLines(response: ServerResponse, { batches }: Lines): Promise<void> {
  response.writeHead(200, { ...HEADERS, 'content-type': 'application/x-ndjson' })
  response.flushHeaders()
  for await (const values of batches) {
    let text = ''
    for (const [index, value] of values.entries()) {
      if (response.destroyed) return
      text += `${JSON.stringify(value, jsonReplacer)}\n`
      if (text.length < WRITE_LENGTH && index < values.length - 1) continue
      await writePart(response, text)
      text = ''
    }
  }
  response.end()
}

/** A JSON replacer that writes bigint values as strings and Buffers as base64. */
function jsonReplacer(_: string, value: unknown): unknown {
  if (typeof value === 'bigint') return String(value)
  const bytes = value as { readonly type?: string; readonly data?: number[] } | null
  const isBuffer =
    typeof value === 'object' && bytes?.type === 'Buffer' && Array.isArray(bytes.data)
  return isBuffer ? Buffer.from(bytes.data).toString('base64') : value
}

function fail(
  response: ServerResponse,
  status: number,
  error: string,
  headers: Readonly<Record<string, string>> = {},
): void {
  const body = `${JSON.stringify({ error })}\n`
  response.writeHead(status, {
    ...HEADERS,
    ...headers,
    'content-type': 'application/json',
    'content-length': Buffer.byteLength(body),
  })
  endResponse(response, body)
}
