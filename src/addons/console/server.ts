// The console's HTTP server. It serves the page's files, the API (POST /api/NAME with a JSON body)
// and downloads. It rejects requests for other host names and, except for page navigations,
// requests from other web sites.
import type { IncomingMessage, ServerResponse } from 'node:http'
import { readFile } from '../../../storage/fs/whole-file.ts'
import {
  endResponse,
  disconnectSignal,
  HALF_CLOSED,
  readBody,
  writePart,
} from '../../net/http-messages.ts'
import { parseJsonBody } from '../../net/rest/json-body.ts'
import { mayBeJson, crossOriginError } from '../../net/cross-origin.ts'
import { addressOf, ClusterSession, type ConsoleOptions } from './cluster-session.ts'
import { calls } from './calls.ts'
import { type Calls, isChange, MUTATING_CALLS } from './contract.ts'
import { exportRecords } from './export.ts'
import { METRICS_TYPE, metricsText } from './metrics.ts'
import { ConsoleError, errorResponseOf, rethrowForChange, statusOf } from './errors.ts'
import { otherClusterProblem } from '../../client/connection/advertised.ts'

const FILES: Readonly<Record<string, string>> = {
  'index.html': 'text/html; charset=utf-8',
  'page.js': 'text/javascript; charset=utf-8',
  'page.css': 'text/css; charset=utf-8',
}
const DESTRUCTIVE_CALL = /^(delete|empty|reset$|abort)/
const MAX_BODY_BYTES = 256 * 1024 * 1024
/** Splits any path into an optional cluster name and the rest. */
const CLUSTER_PATH = /^(?:\/clusters\/([^/]+))?(\/.*)?$/s

/**
 * Security headers. The page may load only its own files, so record content can never run scripts
 * or load resources.
 */
const HEADERS = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; " +
    "img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cache-control': 'no-store',
}

export class ConsoleServer {
  /**
   * The clusters by name. A single unnamed cluster has the name ''. Paths without a cluster name
   * refer to the first one.
   */
  readonly #clusters: ReadonlyMap<string, ClusterSession>
  readonly #defaultCluster: ClusterSession
  /** The directory with the page's files. */
  readonly #page: string

  constructor(clusters: ReadonlyMap<string, ConsoleOptions>, page: string) {
    const named = [...clusters].filter(([name]) => name !== '')
    const entries = named.map(([name, { bootstrap }]) => ({ name, address: addressOf(bootstrap) }))
    this.#clusters = new Map(
      Array.from(clusters, ([name, own]) => [
        name,
        new ClusterSession({ ...own, clusters: entries }),
      ]),
    )
    this.#defaultCluster = [...this.#clusters.values()][0]!
    this.#page = page
  }

  /** Handles one HTTP request. Never rejects. */
  async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    try {
      const url = new URL(request.url ?? '/', 'http://localhost')
      const [, name, pathname = '/'] = CLUSTER_PATH.exec(url.pathname)!
      const isPage = isPageNavigation(request, pathname)
      const rejection = crossOriginError(isPage ? hostOf(request) : request)
      if (rejection !== undefined) throw new ConsoleError(rejection, 403)
      // Serve the page even for an unknown cluster. It shows the error and lets the user choose
      // another cluster.
      if (isPage && name !== undefined && pathname !== '/metrics')
        return this.#serveFile('', response)
      const [first] = this.#clusters.keys()
      if (isPage && first !== '' && pathname !== '/metrics') {
        response.writeHead(302, {
          ...HEADERS,
          location: `/clusters/${first}${pathname}${url.search}`,
        })
        return void response.end()
      }
      const session = this.#requireCluster(name)
      const exchange = { request, response }
      if (pathname.startsWith('/api/'))
        await handleApiCall(session, pathname.slice('/api/'.length), exchange)
      else if (request.method !== 'GET' && request.method !== 'HEAD') {
        throw new ConsoleError(`${pathname} supports only GET and HEAD requests.`, 405)
      } else if (pathname === '/export') await download(session, url.searchParams, exchange)
      else if (pathname === '/metrics') await metrics(session, response)
      else this.#serveFile(pathname.slice(1), response)
    } catch (error) {
      if (response.headersSent) response.destroy()
      else if (!response.destroyed) sendError(response, error)
    }
  }

  async close(): Promise<void> {
    await Promise.all(Array.from(this.#clusters.values(), (session) => session.close()))
  }

  #requireCluster(name: string | undefined): ClusterSession {
    const found = name === undefined ? this.#defaultCluster : this.#clusters.get(name)
    if (found !== undefined) return found
    throw new ConsoleError(
      `Unknown cluster '${name}': the console was not started with a cluster of this name.`,
      404,
    )
  }

  /**
   * Serves a static file. Any other path gets index.html, because the page does its own routing.
   */
  #serveFile(name: string, response: ServerResponse): void {
    const file = Object.hasOwn(FILES, name) ? name : 'index.html'
    const bytes = readFile(this.#defaultCluster.options.fs, `${this.#page}/${file}`)
    if (bytes === undefined) {
      throw new ConsoleError(
        `${this.#page}/${file} is missing. Run npm run build to create it.`,
        500,
      )
    }
    response.writeHead(200, { ...HEADERS, 'content-type': FILES[file] })
    response.end(bytes)
  }
}

interface Exchange {
  readonly request: IncomingMessage
  readonly response: ServerResponse
}

async function metrics(session: ClusterSession, response: ServerResponse): Promise<void> {
  const text = await metricsText(session)
  response.writeHead(200, { ...HEADERS, 'content-type': METRICS_TYPE })
  response.end(text)
}

async function handleApiCall(
  session: ClusterSession,
  name: string,
  { request, response }: Exchange,
): Promise<void> {
  if (!Object.hasOwn(calls, name)) throw new ConsoleError(`Unknown endpoint /api/${name}.`, 404)
  if (request.method !== 'POST')
    throw new ConsoleError(`/api/${name} supports only POST requests.`, 405)
  if (session.options.isReadOnly && MUTATING_CALLS.has(name as keyof Calls)) {
    throw new ConsoleError(
      'This console is read-only (--read-only), so it cannot change the cluster.',
      403,
    )
  }
  const requested = await bodyOf(request, response)
  const signal = disconnectSignal(request, response)
  if (DESTRUCTIVE_CALL.test(name)) {
    const other = await otherClusterProblem(await session.client(), 'all')
    if (other) throw new ConsoleError(`Nothing was changed. ${other.message} ${other.fix}`)
  }
  const call = calls[name as keyof Calls] as (
    session: ClusterSession,
    requested: unknown,
    signal: AbortSignal,
  ) => Promise<unknown> | AsyncIterable<unknown>
  const result = call(session, requested, signal)
  if (Symbol.asyncIterator in result) await streamLines(response, result, signal)
  else {
    const value = await (isChange(name as keyof Calls) ? result.catch(rethrowForChange) : result)
    const text = JSON.stringify(value === undefined ? {} : value)
    response.writeHead(200, { ...HEADERS, 'content-type': 'application/json' })
    response.end(text)
  }
}

async function download(
  session: ClusterSession,
  query: URLSearchParams,
  { response }: Exchange,
): Promise<void> {
  const topic = query.get('topic') ?? ''
  const format = query.get('format') === 'csv' ? 'csv' : 'jsonl'
  const kept = query.get('decoders')
  const pieces = exportRecords(session, {
    ...(kept !== null && { decoders: session.schemas.kept(kept) }),
    isDecoded: query.get('decoded') === 'yes',
    topic,
    format,
    hasByteOrderMark: query.get('bom') === 'yes',
    partitions: query.get('partitions')?.split(',').map(Number) ?? null,
    ...optionalField('text', query.get('text')),
    ...optionalField('expression', query.get('expression')),
    ...optionalField('zone', query.get('zone')),
    ...optionalField('fromOffset', numberIn(query.get('fromOffset'))),
    ...optionalField('since', numberIn(query.get('since'))),
    ...optionalField('until', numberIn(query.get('until'))),
  })
  const first = await pieces.next()
  // The topic exists at this point, so its name contains only letters, digits, '.', '_' and '-',
  // and is safe in a header.
  const name = `${topic}.${format}`
  response.writeHead(200, {
    ...HEADERS,
    'content-type': format === 'csv' ? 'text/csv; charset=utf-8' : 'application/x-ndjson',
    'content-disposition': `attachment; filename="${name}"`,
  })
  if (first.done !== true) await writePart(response, first.value)
  for await (const piece of pieces) {
    if (response.destroyed) return
    await writePart(response, piece)
  }
  response.end()
}

/**
 * Returns whether the request is a browser navigation to the page. Other sites may link to the
 * console, because the HTML itself contains no cluster data.
 */
function isPageNavigation({ method, headers }: IncomingMessage, pathname: string): boolean {
  const isPage = !pathname.startsWith('/api/') && pathname !== '/export'
  return isPage && method === 'GET' && headers['sec-fetch-mode'] === 'navigate'
}

function hostOf({ headers: { host } }: IncomingMessage): Pick<IncomingMessage, 'headers'> {
  return { headers: host === undefined ? {} : { host } }
}

function optionalField<Name extends string, Value>(
  name: Name,
  value: Value | null,
): { readonly [Key in Name]?: Value } {
  return value === null ? {} : ({ [name]: value } as { readonly [Key in Name]?: Value })
}

function numberIn(text: string | null): number | null {
  return text === null || text === '' ? null : Number(text)
}

async function bodyOf(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
  if (!mayBeJson(request)) {
    throw new ConsoleError(
      'The request body must be JSON, with Content-Type: application/json.',
      415,
    )
  }
  const bytes = await readBody(request, response, MAX_BODY_BYTES)
  if (bytes === undefined)
    throw new ConsoleError('The request body exceeds the limit of 256 MB.', 413)
  const { value } = parseJsonBody(bytes)
  if (typeof value === 'object' && value !== null) return value
  throw new ConsoleError('The request body must be a JSON object.', 400)
}

/**
 * Streams one JSON value per line. The headers are sent immediately, because the first line can
 * take a long time. An error can then no longer change the HTTP status, so it is reported as the
 * last line.
 */
async function streamLines(
  response: ServerResponse,
  lines: AsyncIterable<unknown>,
  signal: AbortSignal,
): Promise<void> {
  response.writeHead(200, { ...HEADERS, 'content-type': 'application/x-ndjson' })
  response.flushHeaders()
  try {
    for await (const line of lines) {
      signal.throwIfAborted()
      await writePart(response, `${JSON.stringify(line)}\n`)
    }
    signal.throwIfAborted()
    response.end()
  } catch (error) {
    const line = signal.aborted ? { error: HALF_CLOSED } : errorResponseOf(error)
    if (!response.destroyed) response.end(`${JSON.stringify(line)}\n`)
  }
}

function sendError(response: ServerResponse, error: unknown): void {
  const body = JSON.stringify(errorResponseOf(error))
  response.writeHead(statusOf(error), {
    ...HEADERS,
    'content-type': 'application/json',
    'content-length': Buffer.byteLength(body),
  })
  endResponse(response, body)
}
