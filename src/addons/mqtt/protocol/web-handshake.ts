// The WebSocket opening handshake (RFC 6455, section 4) and its origin check. Any web page can open
// a WebSocket to localhost, but the browser always reveals the page's origin.
import { createHash } from 'node:crypto'

export interface Handshake {
  readonly response: string
  /** The reason for the rejection, or undefined if the connection was upgraded to a WebSocket. */
  readonly rejection?: string
}

/**
 * The target of a WebSocket request: the host and the path with its query, as they appear in the
 * URL.
 */
export interface WebSocketTarget {
  readonly host: string
  readonly path: string
}

/** The GUID that RFC 6455 appends to the key to compute Sec-WebSocket-Accept. */
const KEY_SUFFIX = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11'
/** The accepted subprotocols. MQTT 3.1 clients offer the second one. */
const SUBPROTOCOLS = ['mqtt', 'mqttv3.1']
const LOOPBACK_ORIGIN = /^https?:\/\/(([\w-]+\.)*localhost|127(\.\d+){3}|\[::1\])(:\d+)?$/
const MAX_QUOTED_CHARACTERS = 200

/**
 * Builds the response to a handshake request. `head` is the request up to its empty line. `origins`
 * lists the allowed origins in addition to localhost.
 */
export function respondToHandshake(head: string, origins: readonly string[]): Handshake {
  const { first: request, headers } = readHead(head)
  const listOf = (name: string): string[] =>
    (headers.get(name) ?? '').toLowerCase().split(/\s*,\s*/)
  const isUpgrade =
    listOf('upgrade').includes('websocket') && listOf('connection').includes('upgrade')
  if (!/^GET \S+ HTTP\/1\.1$/.test(request) || !isUpgrade) {
    return reject('426 Upgrade Required', 'this port only serves MQTT, over TCP or a WebSocket')
  }
  const key = headers.get('sec-websocket-key') ?? ''
  if (headers.get('sec-websocket-version') !== '13' || !/^[\w+/]{22}==$/.test(key)) {
    return reject(
      '426 Upgrade Required',
      'the request must have Sec-WebSocket-Version 13 and a valid Sec-WebSocket-Key',
    )
  }
  const rejectedOrigin = disallowedOrigin(headers, origins)
  if (rejectedOrigin !== undefined) {
    const site = rejectedOrigin.slice(0, MAX_QUOTED_CHARACTERS).replaceAll(/[^!-~]/g, '?')
    const advice = 'allow it with samsa start --mqtt-origin'
    return reject('403 Forbidden', `the origin ${site} is not allowed; ${advice}`)
  }
  const subprotocol = SUBPROTOCOLS.find((name) => listOf('sec-websocket-protocol').includes(name))
  if (subprotocol === undefined) {
    return reject('400 Bad Request', 'the WebSocket request must offer the subprotocol mqtt')
  }
  const response = [
    'HTTP/1.1 101 Switching Protocols',
    'Upgrade: websocket',
    'Connection: Upgrade',
    `Sec-WebSocket-Accept: ${acceptOf(key)}`,
    `Sec-WebSocket-Protocol: ${subprotocol}`,
  ]
  return { response: `${response.join('\r\n')}\r\n\r\n` }
}

/** Builds a client's handshake request. `key` is 16 random bytes in base64. */
export function handshakeRequest({ host, path }: WebSocketTarget, key: string): string {
  const request = [
    `GET ${path} HTTP/1.1`,
    `Host: ${host}`,
    'Upgrade: websocket',
    'Connection: Upgrade',
    `Sec-WebSocket-Key: ${key}`,
    'Sec-WebSocket-Version: 13',
    'Sec-WebSocket-Protocol: mqtt',
  ]
  return `${request.join('\r\n')}\r\n\r\n`
}

/**
 * Checks the server's handshake response. Returns the reason why it failed, or undefined if the
 * WebSocket is open.
 */
export function handshakeFailure(head: string, key: string): string | undefined {
  const { first, headers } = readHead(head)
  if (!/^HTTP\/1\.1 101\b/.test(first)) {
    const status = first.slice(0, MAX_QUOTED_CHARACTERS).replaceAll(/[^ -~]/g, '?')
    return `the WebSocket handshake failed with ${status}`
  }
  if (headers.get('sec-websocket-accept') === acceptOf(key)) return undefined
  return 'the WebSocket handshake response has a wrong Sec-WebSocket-Accept header'
}

function acceptOf(key: string): string {
  return createHash('sha1')
    .update(key + KEY_SUFFIX)
    .digest('base64')
}

function readHead(head: string): { first: string; headers: Map<string, string> } {
  const [first = '', ...lines] = head.split('\r\n')
  const headers = new Map<string, string>()
  for (const line of lines) {
    const name = line.slice(0, Math.max(0, line.indexOf(':'))).toLowerCase()
    const value = line.slice(name.length + 1).trim()
    headers.set(name, headers.has(name) ? `${headers.get(name)}, ${value}` : value)
  }
  return { first, headers }
}

export function reject(status: string, rejection: string): Handshake {
  const head = [
    `HTTP/1.1 ${status}`,
    'Connection: close',
    'Upgrade: websocket',
    'Sec-WebSocket-Version: 13',
    'Content-Type: text/plain',
    'X-Content-Type-Options: nosniff',
    `Content-Length: ${rejection.length + 1}`,
  ]
  return { response: `${head.join('\r\n')}\r\n\r\n${rejection}\n`, rejection }
}

/** Returns the request's origin if it is not allowed, or undefined otherwise. */
function disallowedOrigin(
  headers: ReadonlyMap<string, string>,
  origins: readonly string[],
): string | undefined {
  const origin = headers.get('origin')?.toLowerCase()
  if (origin === undefined || LOOPBACK_ORIGIN.test(origin)) return undefined
  if (origins.includes(origin) || origins.includes('*')) return undefined
  // Some clients, such as Paho, send the broker's own address as the origin. So does a web page in
  // a DNS rebinding attack, but a browser also sends User-Agent.
  const isOfBroker = origin.replace(/^https?:\/\//, '') === headers.get('host')?.toLowerCase()
  return isOfBroker && !headers.has('user-agent') ? undefined : origin
}
