// The HTTP request with which a WebSocket begins (RFC 6455, section 4.2), and who is let in. Any
// page in a browser can open one to localhost, but it cannot hide which site it is from.
import { createHash } from 'node:crypto'

export interface Handshake {
  readonly response: string
  /** Why it is refused; undefined: the connection is a WebSocket now. */
  readonly refusal?: string
}

/** Of RFC 6455. */
const KEY_SUFFIX = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11'
/** The second is what clients of MQTT 3.1 offer. */
const SUBPROTOCOLS = ['mqtt', 'mqttv3.1']
const OF_THIS_MACHINE = /^https?:\/\/(([\w-]+\.)*localhost|127(\.\d+){3}|\[::1\])(:\d+)?$/
const MAX_QUOTED_CHARACTERS = 200

/** `head` is the request up to its empty line. `origins` are the other sites whose pages get in. */
export function answerHandshake(head: string, origins: readonly string[]): Handshake {
  const [request, ...lines] = head.split('\r\n')
  const headers = new Map<string, string>()
  for (const line of lines) {
    const name = line.slice(0, Math.max(0, line.indexOf(':'))).toLowerCase()
    const value = line.slice(name.length + 1).trim()
    headers.set(name, headers.has(name) ? `${headers.get(name)}, ${value}` : value)
  }
  const listOf = (name: string): string[] =>
    (headers.get(name) ?? '').toLowerCase().split(/\s*,\s*/)
  const isUpgrade =
    listOf('upgrade').includes('websocket') && listOf('connection').includes('upgrade')
  if (!/^GET \S+ HTTP\/1\.1$/.test(request!) || !isUpgrade) {
    return refuse('426 Upgrade Required', 'this port serves MQTT, over TCP or a WebSocket')
  }
  const key = headers.get('sec-websocket-key') ?? ''
  if (headers.get('sec-websocket-version') !== '13' || !/^[\w+/]{22}==$/.test(key)) {
    return refuse('426 Upgrade Required', 'a WebSocket has version 13 and a key')
  }
  const stranger = strangerIn(headers, origins)
  if (stranger !== undefined) {
    const site = stranger.slice(0, MAX_QUOTED_CHARACTERS).replaceAll(/[^!-~]/g, '?')
    const advice = 'samsa start --mqtt-origin names other sites'
    return refuse('403 Forbidden', `pages of ${site} do not get in; ${advice}`)
  }
  const subprotocol = SUBPROTOCOLS.find((name) => listOf('sec-websocket-protocol').includes(name))
  if (subprotocol === undefined) {
    return refuse('400 Bad Request', 'the WebSocket has to offer the subprotocol mqtt')
  }
  const accept = createHash('sha1')
    .update(key + KEY_SUFFIX)
    .digest('base64')
  const response = [
    'HTTP/1.1 101 Switching Protocols',
    'Upgrade: websocket',
    'Connection: Upgrade',
    `Sec-WebSocket-Accept: ${accept}`,
    `Sec-WebSocket-Protocol: ${subprotocol}`,
  ]
  return { response: `${response.join('\r\n')}\r\n\r\n` }
}

export function refuse(status: string, refusal: string): Handshake {
  const head = [
    `HTTP/1.1 ${status}`,
    'Connection: close',
    'Upgrade: websocket',
    'Sec-WebSocket-Version: 13',
    'Content-Type: text/plain',
    'X-Content-Type-Options: nosniff',
    `Content-Length: ${refusal.length + 1}`,
  ]
  return { response: `${head.join('\r\n')}\r\n\r\n${refusal}\n`, refusal }
}

/** The site of a page that may not come in. */
function strangerIn(
  headers: ReadonlyMap<string, string>,
  origins: readonly string[],
): string | undefined {
  const origin = headers.get('origin')?.toLowerCase()
  if (origin === undefined || OF_THIS_MACHINE.test(origin)) return undefined
  if (origins.includes(origin) || origins.includes('*')) return undefined
  // Some programs (paho) name the broker itself. So does a page whose name was pointed to this
  // machine, but its browser sends User-Agent.
  const isOfBroker = origin.replace(/^https?:\/\//, '') === headers.get('host')?.toLowerCase()
  return isOfBroker && !headers.has('user-agent') ? undefined : origin
}
