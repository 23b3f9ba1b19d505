// Checks that no port of Samsa leaks connections. It simulates the visitors that real servers get:
// health checks, clients that stop in the middle of a handshake, half-closed sockets and silent
// connections. A visitor that has half-closed or gone silent never closes its own socket, so only
// Samsa can release the file descriptors.
import { once } from 'node:events'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import path from 'node:path'
import { Duplex } from 'node:stream'
import { connect as connectTls } from 'node:tls'
import { median } from '../../../bench/method/statistics.ts'
import { ownCertificates } from '../../../src/security/local-ca.ts'
import { stablePort } from '../../support/port.ts'
import { type Program, startProgram } from '../../support/program.ts'
import { encodeRequest, frame } from '../kafka-responses/codec.ts'
import { reached, sleep } from '../../support/until.ts'
import { megabytes, residentBytes } from './process.ts'
import type { Trial } from './trial.ts'

const VISITS_PER_MINUTE = 500
/** Three times Samsa's timeout for a handshake or a request. */
const DRAIN_MS = 90_000
/**
 * The value of `connections.max.idle.ms`. On a port without a handshake, this timeout closes the
 * connection of a silent visitor.
 */
const IDLE_MS = 30_000
/**
 * The memory growth allowed between the third and the last quarter of the run. A leaked socket
 * costs 10 to 50 kB.
 */
const MAX_GROWTH_BYTES = 4e6

const request = (api: string, version: number, body: Parameters<typeof encodeRequest>[2]): Buffer =>
  frame(encodeRequest(api, version, body, { correlationId: 1, clientId: 'visitor' }))
const VERSIONS = request('ApiVersions', 0, {})
const SASL = [
  request('SaslHandshake', 1, { mechanism: 'PLAIN' }),
  request('SaslAuthenticate', 1, { authBytes: Buffer.from('\0alice\0secret') }),
]
/** An MQTT 3.1.1 CONNECT packet for user alice, with a 10 s keep-alive and no client ID. */
const CONNECT = Buffer.from('101b00044d51545404c2000a00000005616c6963650006736563726574', 'hex')
const get = (target: string): Buffer =>
  Buffer.from(`GET ${target} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n`)
const HALF_A_POST = Buffer.from(
  'POST /clusters HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 99\r\n\r\n{',
)

interface Port {
  readonly name: string
  readonly port: number
  readonly hasTls?: boolean
  /** A well-behaved client's first requests. Each is sent after the previous one's response. */
  readonly opening: readonly Buffer[]
  /** The pattern that the response to the last opening request must match. */
  readonly response?: RegExp
  /** An incomplete request, which gives visitors a second way to stop in the middle. */
  readonly torso?: Buffer
}

type Leave = (tcp: Socket, top: Socket) => void
const LEAVES: Readonly<Record<string, Leave>> = {
  'ends its side': (_tcp, top) => top.end(),
  resets: (tcp) => tcp.resetAndDestroy(),
  'falls silent': () => undefined,
}

/** How far a visitor gets before it leaves. */
const STAGES = [
  'nothing',
  'half a TLS hello',
  'a whole TLS hello',
  'no request',
  'half a request',
  'a request',
  'an answer',
  'all',
] as const
type Stage = (typeof STAGES)[number]

export async function visitors(trial: Trial): Promise<void> {
  const minutes = Number(trial.settings.get('minutes') ?? 10)
  const { ports, programs } = await startAll(trial)
  for (const port of ports) trial.expect(`${port.name} serves`, await serves(port))
  const processes = programs.flatMap(({ name, pid }) => [
    { name, pid },
    ...childrenOf(pid).map((child) => ({ name: `the console of ${name}`, pid: child })),
  ])
  // The console keeps connections to its broker for a while.
  await sleep(IDLE_MS + 5000)
  const before = processes.map(({ pid }) => descriptorsOf(pid))
  const resident: number[][] = processes.map(() => [])
  let peak = 0
  const sampler = setInterval(() => {
    for (const [i, { pid }] of processes.entries()) resident[i]!.push(residentBytes(pid))
    peak = Math.max(peak, descriptorsOf(processes[0]!.pid))
  }, 1000)
  trial.after(() => clearInterval(sampler))
  const { open, unserved } = await play(trial, ports, minutes)
  clearInterval(sampler)
  trial.equal('proper clients were served among them', unserved, [])
  const now = () => processes.map(({ pid }) => descriptorsOf(pid))
  await reached(DRAIN_MS, () => open.size === 0 && now().every((count, i) => count <= before[i]!))
  trial.equal('Samsa has closed every one of them', tally(open.values()), {})
  trial.figure(`most descriptors of ${processes[0]!.name}`, peak)
  for (const [i, { name, pid }] of processes.entries()) {
    const [first, last] = [before[i]!, descriptorsOf(pid)]
    trial.expect(`${name}: ${first} descriptors before, ${last} after`, last <= first)
    const quarters = quartersOf(resident[i]!)
    trial.figure('RSS in the four quarters', quarters.map(megabytes).join(', '))
    const growth = quarters[3]! - quarters[2]!
    // In a shorter run, the heap has not yet reached its steady size.
    if (minutes >= 10)
      trial.expect(`${name}: memory has stopped growing`, growth < MAX_GROWTH_BYTES)
  }
  for (const port of ports) trial.expect(`${port.name} still serves`, await serves(port))
}

/**
 * Runs the visits. In the result, `open` maps each connection that Samsa has not closed yet to its
 * kind of visit.
 */
async function play(trial: Trial, ports: readonly Port[], minutes: number) {
  const kinds = STAGES.flatMap((stage) =>
    Object.entries(LEAVES).flatMap(([how, leave]) =>
      ports
        .filter(({ hasTls }) => hasTls === true || !stage.includes('TLS'))
        .map((port) => ({ port, stage, leave, name: `${port.name}: ${stage}, ${how}` })),
    ),
  )
  const count = Math.round(minutes * VISITS_PER_MINUTE)
  trial.figure('visits, kinds, minutes', `${count}, ${kinds.length}, ${minutes}`)
  const hello = await tlsHello()
  const open = new Map<Socket, string>()
  const unserved: string[] = []
  const beganAt = performance.now()
  for (let i = 0; i < count; i++) {
    await sleep(beganAt + (i * 60_000) / VISITS_PER_MINUTE - performance.now())
    const { port, stage, leave, name } = kinds[i % kinds.length]!
    const tcp = connect({ port: port.port, host: '127.0.0.1', allowHalfOpen: true })
    trial.after(() => void tcp.destroy())
    open.set(tcp, name)
    const closed = () => open.delete(tcp)
    tcp.on('error', closed).on('end', closed).on('close', closed)
    void advance(tcp, { port, stage, hello, closed }).then((top) => leave(tcp, top), closed)
    if (i % 50 !== 0) continue
    const requested = ports[(i / 50) % ports.length]!
    void serves(requested).then((isServed) => isServed || unserved.push(requested.name))
  }
  return { open, unserved }
}

interface Visit {
  readonly port: Port
  readonly stage: Stage
  readonly hello: Buffer
  readonly closed: () => void
}

/** Acts as a client up to the given stage. Resolves with the TCP or TLS socket that it uses. */
async function advance(tcp: Socket, { port, stage, hello, closed }: Visit): Promise<Socket> {
  await once(tcp, 'connect')
  if (stage === 'half a TLS hello') tcp.write(hello.subarray(0, hello.length >> 1))
  if (stage === 'a whole TLS hello') await exchange(tcp, hello)
  if (stage === 'nothing' || stage.includes('TLS')) return tcp.resume()
  const top = port.hasTls === true ? await secured(tcp) : tcp
  top.on('error', closed).on('end', closed).resume()
  const first = port.opening[0]!
  if (stage === 'half a request') top.write(first.subarray(0, first.length >> 1))
  if (stage === 'a request') top.write(first)
  const parts = stage === 'all' ? port.opening : stage === 'an answer' ? [first] : []
  if (stage === 'an answer' && port.torso !== undefined) top.write(port.torso)
  else for (const part of parts) await exchange(top, part)
  return top
}

async function exchange(socket: Socket, bytes: Buffer): Promise<string> {
  socket.write(bytes)
  const [response] = await once(socket, 'data', { signal: AbortSignal.timeout(DRAIN_MS) })
  return (response as Buffer).toString('latin1')
}

async function secured(socket: Socket): Promise<Socket> {
  // The server's identity does not matter for this check.
  const top = connectTls({ socket, rejectUnauthorized: false })
  await once(top, 'secureConnect', { signal: AbortSignal.timeout(DRAIN_MS) })
  return top
}

/** Returns the ClientHello of a real TLS client. */
function tlsHello(): Promise<Buffer> {
  return new Promise((resolve) => {
    const socket = new Duplex({ read: () => undefined, write: (bytes) => resolve(bytes) })
    connectTls({ socket }).on('error', () => undefined)
  })
}

async function serves({ port, hasTls, opening, response = /[^]/ }: Port): Promise<boolean> {
  const tcp = connect(port, '127.0.0.1').on('error', () => undefined)
  try {
    await once(tcp, 'connect')
    const top = hasTls === true ? (await secured(tcp)).on('error', () => undefined) : tcp
    let last = ''
    for (const part of opening) last = await exchange(top, part)
    return response.test(last)
  } catch {
    return false
  } finally {
    tcp.destroy()
  }
}

/**
 * Starts a broker with every kind of listener, a second broker for MQTT without TLS, a console and
 * a lab.
 */
async function startAll(trial: Trial) {
  const home = trial.directory()
  const numbers: number[] = []
  while (numbers.length < 12) numbers.push(await stablePort())
  const [plain, ssl, sasl, both, controller, mqtts, control, door, other, mqtt, page, lab] = numbers
  const { broker } = ownCertificates(['localhost', '127.0.0.1'], Date.now())
  writeFileSync(path.join(home, 'broker.pem'), broker)
  const module = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
  const named = {
    PLAINTEXT: plain,
    SASL_SSL: both,
    SSL: ssl,
    SASL_PLAINTEXT: sasl,
    CONTROLLER: controller,
  }
  const listeners = Object.entries(named).map(([name, port]) => `${name}://127.0.0.1:${port}`)
  const idle = `connections.max.idle.ms=${IDLE_MS}`
  const set = [
    idle,
    `listeners=${listeners.join(',')}`,
    'controller.listener.names=CONTROLLER',
    'sasl.enabled.mechanisms=PLAIN',
    ...['sasl_ssl', 'sasl_plaintext'].map(
      (name) => `listener.name.${name}.plain.sasl.jaas.config=${module} user_alice="secret";`,
    ),
    'ssl.keystore.type=PEM',
    `ssl.keystore.location=${path.join(home, 'broker.pem')}`,
  ].flatMap((setting) => ['--set', setting])
  const programs: (Program & { name: string })[] = []
  const run = async (name: string, isReady: RegExp, ...words: unknown[]) => {
    const logFile = path.join(home, `${programs.length}.log`)
    const program = startProgram(process.execPath, ['bin/samsa', ...words.map(String)], { logFile })
    trial.after(async () => {
      await program.stop()
    })
    programs.push({ ...program, name })
    await program.line(isReady, 120_000)
  }
  const start = (name: string) => ['start', '--data-dir', path.join(home, name), '--mqtt-port']
  const more = ['--control-port', control, '--console-port', door]
  await run('the broker', /started/, ...start('first'), mqtts, ...more, ...set)
  await run('a plain broker', /started/, ...start('second'), mqtt, '--port', other, '--no-console')
  await run('samsa console', /http:/, 'console', '-b', `127.0.0.1:${plain}`, '--port', page)
  await run('samsa learn', /http:/, 'learn', '--no-open', '--port', lab)
  const http = (target: string) => ({
    opening: [get(target)],
    response: /^HTTP\/1.1 200/,
    torso: HALF_A_POST,
  })
  // oxlint-disable-next-line no-control-regex -- the bytes of an MQTT CONNACK and of a Kafka reply
  const [accepted, loggedIn] = [/^\x20\x02\0\0/, /^[^]{8}\0\0/]
  const ports: Port[] = [
    { name: 'PLAINTEXT', port: plain!, opening: [VERSIONS] },
    { name: 'SSL', port: ssl!, hasTls: true, opening: [VERSIONS] },
    { name: 'SASL_PLAINTEXT', port: sasl!, opening: SASL, response: loggedIn },
    { name: 'SASL_SSL', port: both!, hasTls: true, opening: SASL, response: loggedIn },
    { name: 'CONTROLLER', port: controller!, opening: [VERSIONS] },
    { name: 'MQTT', port: mqtt!, opening: [CONNECT], response: accepted },
    { name: 'MQTT with TLS', port: mqtts!, hasTls: true, opening: [CONNECT], response: accepted },
    { name: 'the control port', port: control!, ...http('/status') },
    { name: 'the console', port: door!, ...http('/') },
    { name: '/metrics', port: door!, ...http('/metrics') },
    { name: 'samsa console', port: page!, ...http('/') },
    { name: 'the lab', port: lab!, ...http('/') },
  ]
  return { ports, programs }
}

function childrenOf(pid: number): number[] {
  const text = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')
  return text.split(' ').filter(Boolean).map(Number)
}

function descriptorsOf(pid: number): number {
  return readdirSync(`/proc/${pid}/fd`).length
}

/** Splits the samples into four quarters, and returns the median of each. */
function quartersOf(samples: readonly number[]): number[] {
  const length = Math.floor(samples.length / 4)
  return [0, 1, 2, 3].map((i) => median(samples.slice(i * length, (i + 1) * length)))
}

function tally(names: Iterable<string>): Record<string, number> {
  const counts: Record<string, number> = {}
  for (const name of names) counts[name] = (counts[name] ?? 0) + 1
  return counts
}
