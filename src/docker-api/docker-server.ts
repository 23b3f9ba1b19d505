// The HTTP transport of the Docker API, on a Unix domain socket, a named pipe or a loopback port:
// size limits, the error format, Docker's framing of output, and the upgrade for an exec.
//
// On a loopback port, it rejects a request with an Origin header or a Host other than loopback.
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http'
import type { Duplex, Readable, Writable } from 'node:stream'
import { isError } from '../../base/built-in-types.ts'
import { isFromBrowser } from '../net/cross-origin.ts'
import { isLoopback, openPort } from '../net/open-port.ts'
import { endResponse, readBody } from '../net/http-messages.ts'
import { httpServer } from '../net/http-server.ts'
import { RestError } from '../net/rest/exchange.ts'
import type { Clock } from '../../base/clock.ts'
import { MAX_UPLOADED_BYTES, uploadTooLarge } from './archive.ts'
import { API_VERSION } from './docker-json.ts'

export interface RequestHead {
  readonly method: string
  readonly url: string
  readonly headers: IncomingHttpHeaders
  /** The decoded segments, without the API version. */
  readonly path: readonly string[]
  readonly query: URLSearchParams
}

export interface DockerRequest extends RequestHead {
  readonly body: Buffer
}

export type DockerResponse =
  | {
      readonly status?: number
      readonly json?: object
      readonly text?: string
      readonly isJson?: boolean
    }
  | {
      readonly hasTty: boolean
      readonly isJson?: boolean
      readonly stream: (output: Output) => void
    }

/** The output of a container or an exec. */
export interface Output {
  write(stream: 'stdout' | 'stderr', text: string): void
  end(): void
  onClose(closed: () => void): void
}

export interface DockerServerOptions {
  readonly clock: Clock
  readonly pause: (ms: number) => Promise<void>
  readonly serve: (request: DockerRequest) => Promise<DockerResponse>
  /** Streams some requests to a real engine, instead of passing them to `serve`. */
  readonly proxy?: {
    takes(request: RequestHead): boolean
    request(request: IncomingMessage, response: ServerResponse): Promise<void>
    upgrade(request: IncomingMessage, socket: Duplex): Promise<void>
  }
  /** Reports a failed request to the user, because a test may hide the response. */
  readonly notify: (message: string) => void
  /** Called for each new connection. */
  readonly connected?: () => void
}

const MAX_JSON_BYTES = 1024 * 1024
/** A client that follows a log is disconnected if it falls this far behind. */
const MAX_UNSENT_BYTES = 16 * 1024 * 1024
/**
 * Python's Docker client loses output that arrives together with the response headers of an
 * upgrade. A real command takes longer than this to print something.
 */
const UPGRADE_DELAY_MS = 100
const STREAM_TYPE = 'application/vnd.docker.raw-stream'

/** Resolves with a function that closes the server. Rejects with Node's error. */
export async function listenForDocker(
  address: string,
  options: DockerServerOptions,
): Promise<() => Promise<void>> {
  const { server, close } = dockerServer(options)
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject).listen({ path: address }, resolve)
  })
  return close
}

/**
 * Listens on a free loopback port, which every local user can reach. It must therefore serve only
 * the standalone API, whose containers and tools have no file system but the one in memory.
 */
export async function listenForDockerOnTcp(
  options: DockerServerOptions,
): Promise<{ readonly url: string; readonly close: () => Promise<void> }> {
  if (options.proxy !== undefined) throw new Error('A real engine must not be served over TCP')
  const serve = (request: DockerRequest): Promise<DockerResponse> => {
    const host = (request.headers.host ?? '').replace(/:\d+$/, '').toLowerCase()
    if (isLoopback(host) && !isFromBrowser(request)) return options.serve(request)
    throw new RestError(
      403,
      'Samsa rejected a Docker API request that may come from a web page. With --docker-tcp, ' +
        'the Host header must be 127.0.0.1 or localhost, and browser headers such as Origin ' +
        'are not allowed.',
    )
  }
  const { server, close } = dockerServer({ ...options, serve })
  return { url: `tcp://127.0.0.1:${await openPort(server, { host: '127.0.0.1', port: 0 })}`, close }
}

function dockerServer(options: DockerServerOptions) {
  const server = httpServer(
    {
      clock: options.clock,
      keepsIdle: true,
      // An engine may read a build context or an image slowly.
      isStream: () => options.proxy !== undefined,
      upgrade: (request, socket) => void respondToUpgrade(options, request, socket),
    },
    (request, response) => void respond(options, request, response),
  )
  if (options.proxy !== undefined) server.requestTimeout = 0
  const sockets = new Set<Duplex>()
  server.on('connection', (socket) => {
    options.connected?.()
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
  })
  const close = (): Promise<void> =>
    new Promise((resolve) => {
      server.close(() => resolve())
      for (const socket of sockets) socket.destroy()
    })
  return { server, close }
}

async function respond(
  options: DockerServerOptions,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  let result: DockerResponse
  try {
    const head = parseHead(request)
    if (options.proxy?.takes(head)) return await options.proxy.request(request, response)
    const isUpload = request.method === 'PUT'
    const body = await readBody(request, response, isUpload ? MAX_UPLOADED_BYTES : MAX_JSON_BYTES)
    if (body === undefined && isUpload) throw uploadTooLarge()
    if (body === undefined) {
      throw new RestError(
        413,
        'Samsa accepts Docker API requests of up to 1 MiB, and cannot build or load images ' +
          'without --other-containers.',
      )
    }
    result = await options.serve({ ...head, body })
  } catch (error) {
    if (request.socket.destroyed) return
    result = errorResponse(options, error)
  }
  response.setHeader('api-version', API_VERSION).setHeader('ostype', 'linux')
  if ('stream' in result) {
    const type = result.isJson ? 'application/json' : STREAM_TYPE
    response.writeHead(200, { 'content-type': type }).flushHeaders()
    return result.stream(outputTo(response, result.hasTty))
  }
  const { status = 200, json, text = '', isJson = json !== undefined } = result
  const body = json === undefined ? text : `${JSON.stringify(json)}\n`
  response.writeHead(status, {
    'content-type': isJson ? 'application/json' : 'text/plain',
    ...(status !== 204 && { 'content-length': Buffer.byteLength(body) }),
  })
  endResponse(response, body)
}

/** The Python and Go libraries start an exec with an upgrade to a raw stream. */
async function respondToUpgrade(
  options: DockerServerOptions,
  request: IncomingMessage,
  socket: Duplex,
): Promise<void> {
  socket.on('error', () => undefined)
  let response: DockerResponse
  try {
    const head = parseHead(request)
    if (options.proxy?.takes(head)) return await options.proxy.upgrade(request, socket)
    response = await options.serve({ ...head, body: await upgradeBody(request, socket) })
  } catch (error) {
    if (socket.destroyed) return
    response = errorResponse(options, error)
  }
  // Discard any standard input, which does not change what an exec does.
  socket.resume()
  if (!('stream' in response)) {
    const body = JSON.stringify(response.json ?? {})
    socket.end(
      `HTTP/1.1 ${response.status ?? 200} Not upgraded\r\nContent-Type: application/json\r\n` +
        `Content-Length: ${Buffer.byteLength(body)}\r\nConnection: close\r\n\r\n${body}`,
    )
    return
  }
  socket.write(
    `HTTP/1.1 101 UPGRADED\r\nContent-Type: ${STREAM_TYPE}\r\nConnection: Upgrade\r\n` +
      'Upgrade: tcp\r\n\r\n',
  )
  await options.pause(UPGRADE_DELAY_MS)
  response.stream(outputTo(socket, response.hasTty))
}

/** Depending on its version, Node.js parses the body of an upgrade or leaves it in the socket. */
async function upgradeBody(request: IncomingMessage, socket: Readable): Promise<Buffer> {
  const length = Math.min(Number(request.headers['content-length'] ?? 0), MAX_JSON_BYTES)
  let body = Buffer.alloc(0)
  if (length === 0) return body
  for (const source of [request, socket]) {
    for await (const chunk of source.iterator({ destroyOnReturn: false })) {
      body = Buffer.concat([body, chunk as Buffer])
      if (body.length >= length) return body.subarray(0, length)
    }
  }
  return body
}

function parseHead({ method = 'GET', url = '/', headers }: IncomingMessage): RequestHead {
  const at = url.includes('?') ? url.indexOf('?') : url.length
  const segments = url
    .slice(0, at)
    .replace(/^\/v\d[\d.]*\//, '/')
    .split('/')
  try {
    const path = segments.filter((segment) => segment !== '').map(decodeURIComponent)
    return { method, url, headers, path, query: new URLSearchParams(url.slice(at + 1)) }
  } catch {
    throw new RestError(400, 'The path of a Docker API request has invalid percent-encoding.')
  }
}

function errorResponse({ notify }: DockerServerOptions, error: unknown): DockerResponse {
  if (error instanceof RestError) {
    const { status, message } = error
    // The libraries expect these responses, for example when they look for a container.
    if (status !== 404 && status !== 409) notify(message)
    return { status, json: { message } }
  }
  const message = `Samsa failed to serve a container: ${isError(error) ? error.message : String(error)}`
  notify(message)
  return { status: 500, json: { message } }
}

/** Without a TTY, each piece of output has a header of 8 bytes: the stream and the length. */
function outputTo(target: Writable, hasTty: boolean): Output {
  return {
    write: (stream, text) => {
      if (text === '' || target.destroyed) return
      if (target.writableLength > MAX_UNSENT_BYTES) return void target.destroy()
      const bytes = Buffer.from(text)
      const header = Buffer.alloc(8)
      header[0] = stream === 'stdout' ? 1 : 2
      header.writeUInt32BE(bytes.length, 4)
      target.write(hasTty ? bytes : Buffer.concat([header, bytes]))
    },
    end: () => void target.end(),
    onClose: (closed) => void target.once('close', closed),
  }
}
