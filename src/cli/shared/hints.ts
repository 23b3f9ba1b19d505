// Commands that people paste: the program as it was started, and the address at which a client on
// this machine reaches the broker.
import type { BrokerConfig } from '../../config/load.ts'
import type { Listener } from '../../config/listeners.ts'
import { nameOfLevel, NEWEST_RELEASED_LEVEL } from '../../broker/controller/releases.ts'
import { echoInto, quoted } from '../platform/shell.ts'

/** Sentences and examples call this program `samsa`; here it gets the name by which it was started
 * (`npx samsa`, `bin/samsa`), where a command follows. */
export function asTyped(text: string, program: string): string {
  return text.replace(COMMAND, () => program)
}

const COMMANDS =
  'start|run|cluster|ready|topics|produce|consume|transactions|mqtt|mirror|config|protocol|log|kafka|storage|schema-registry|rest-proxy'
const COMMAND = new RegExp(`(?<![\\w/.-])samsa(?= (?:${COMMANDS})\\b)`, 'g')

/** A topic wants more replicas than there are brokers: the way to go on. */
export function moreBrokers(refusal: string): string | undefined {
  const isShort = /replication factor of \d+ cannot be reached/.test(refusal)
  return isShort ? 'samsa cluster start runs three brokers.' : undefined
}

/** Of a new directory that nobody chose a level for: who needs a lower one has to know before there
 * are records. */
export const LEVEL_LINE =
  `  level      ${nameOfLevel(NEWEST_RELEASED_LEVEL)}, ` +
  'which can never be lowered (samsa.release.version)\n'

/** A word of a command that people paste: quoted where a shell would split or change it. */
export function shellWord(text: string): string {
  return quoted(process.platform, text)
}

/** The command that produces a first record. */
export function produceHello(program: string): string {
  return `${echoInto(process.platform, 'hello')} ${program} produce greetings`
}

interface BoundListener {
  readonly name: string
  readonly host: string
  readonly port: number
}

/** What a client on this machine has to add to reach the broker: '' where the default leads there.
 * */
export function bootstrapOption(config: BrokerConfig, bound: readonly BoundListener[]): string {
  const address = localAddress(config, bound)
  return address === DEFAULT_ADDRESS ? '' : ` --bootstrap-server ${address}`
}

export const DEFAULT_ADDRESS = 'localhost:9092'

/** Where a client on this machine reaches the broker, or a controller-only node. */
export function localAddress(config: BrokerConfig, bound: readonly BoundListener[]): string {
  const forClients = bound.flatMap((listener) => {
    const known = config.listeners.find((one) => one.name === listener.name)
    return known?.isController ? [] : [{ listener, known }]
  })
  const best =
    forClients.find(({ listener, known }) => leadsBack(known, listener.port)) ?? forClients[0]
  const listener = best?.listener ?? bound[0]
  if (listener === undefined) return DEFAULT_ADDRESS
  const { host, port } = listener
  return `${isHere(host) ? 'localhost' : bracketed(host)}:${port}`
}

/** Whether a client that connects here is then told an address that it reaches from here. */
function leadsBack(known: Listener | undefined, port: number): boolean {
  const told = known?.advertised ?? null
  return told === null || (isHere(told.host) && (told.port === 0 || told.port === port))
}

function isHere(host: string): boolean {
  return host === '' || host === 'localhost' || host === '::1' || host.startsWith('127.')
}

/** An IPv6 address as it stands before a port. */
export function bracketed(host: string): string {
  return host.includes(':') ? `[${host}]` : host
}
