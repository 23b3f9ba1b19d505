// Helpers for printing commands that users can copy. They use the name under which the program was
// started, and an address that works from this machine.
import { kindOf } from '../../../base/failure-kind.ts'
import type { FailureKind } from '../../../base/start-failure.ts'
import { quoteForShell } from '../../../base/shell-words.ts'
import {
  type CommandTarget,
  formatAddress,
  printedCommand,
  SOME_FILE,
} from '../../client/printed-command.ts'
import type { BrokerConfig } from '../../config/load.ts'
import type { Listener } from '../../config/listeners.ts'
import { echoInto } from '../../platform/shell.ts'

/**
 * Replaces `samsa` or `npx samsa` in the commands in `text` with the way the program was invoked,
 * such as `bin/samsa`. Only the commands listed in COMMANDS are recognized.
 */
export function withProgramName(text: string, program: string): string {
  return text.replace(COMMAND, () => program)
}

/**
 * A copy of the command names in commands.ts. They cannot be imported, because that file imports
 * this one. A test checks that none is missing.
 */
const COMMANDS =
  'init|env|restart|reset|schemas|dead-letters|' +
  'start|status|logs|stop|cluster|run|embed|ready|topics|produce|consume|groups|transactions|' +
  'export|schema-registry|rest-proxy|console|learn|completion|mqtt|mirror|config|protocol|log|' +
  'kafka|storage|seed|example|exercise|findings|flow|compose|kafka-home'
const COMMAND = new RegExp(
  `(?<![\\w/.-])(?:npx )?samsa(?= (?:${COMMANDS}|--help|--version)\\b)`,
  'g',
)

/** Returns a hint if the error says that the replication factor exceeds the number of brokers. */
export function replicationFactorHint(rejection: string): string | undefined {
  const [, factor, brokers] = /factor of (\d+) cannot be reached\D+(\d+)/.exec(rejection) ?? []
  if (factor === undefined) return undefined
  return brokers === '1' && Number(factor) <= 3
    ? "Use a replication factor of 1, or stop this broker and run 'samsa cluster start' for a new cluster of three."
    : `Start more brokers, or use a replication factor of at most ${brokers}.`
}

const COPIED_CONFIG_FAILURES: readonly FailureKind['name'][] = [
  'listener-port-taken',
  'directory-in-use',
  'directory-of-other-node',
]

/** Returns a hint if a start failed on another broker's port or directory, and otherwise ''. */
export function copiedConfigHint(error: unknown): string {
  const kind = kindOf(error)
  return kind !== undefined && COPIED_CONFIG_FAILURES.includes(kind.name)
    ? "Each broker's properties file needs its own ID, listeners port and log.dirs.\n" +
        'After you change the ID, log.dirs must be a new or empty directory.\n'
    : ''
}

/** Quotes an argument for this platform's shell, if necessary. */
export function shellWord(text: string): string {
  return quoteForShell(process.platform, text)
}

/** Returns the example command that produces a first record. */
export function produceHello(target: CommandTarget): string {
  return `${echoInto(process.platform, 'hello')} ${printedCommand(target, 'produce', 'greetings')}`
}

interface BoundListener {
  readonly name: string
  readonly host: string
  readonly port: number
}

/** Returns how a command in the user's terminal reaches this broker. */
export function targetOf(config: BrokerConfig, bound: readonly BoundListener[]): CommandTarget {
  const { address, known, isAdvertised } = localListener(config, bound)
  // A container's port can be published under another number, which the listener then advertises.
  const published = config.listeners.find(
    ({ advertised, isController }) => advertised && !isController && isLocalHost(advertised.host),
  )
  const isMapped = config.get('samsa.container') && !isAdvertised && published !== undefined
  const { protocol = 'PLAINTEXT' } = (isMapped ? published : known) ?? {}
  return {
    bootstrap: [isMapped ? { host: 'localhost', port: published.advertised!.port } : address],
    commandConfig: protocol === 'PLAINTEXT' ? undefined : SOME_FILE,
  }
}

/** Returns the address at which a local client reaches the broker or controller-only node. */
export function localAddress(config: BrokerConfig, bound: readonly BoundListener[]): string {
  return formatAddress(localListener(config, bound).address)
}

function localListener(config: BrokerConfig, bound: readonly BoundListener[]) {
  const all = bound.map(({ name, host, port }) => {
    const known = config.listeners.find((one) => one.name === name)
    const address = { host: isLocalHost(host) ? 'localhost' : host, port }
    return { address, known, isAdvertised: advertisesLocalPort(known, port) }
  })
  const forClients = all.filter(({ known }) => !known?.isController)
  const fallback = {
    address: { host: 'localhost', port: 9092 },
    known: undefined,
    isAdvertised: true,
  }
  return forClients.find((one) => one.isAdvertised) ?? forClients[0] ?? all[0] ?? fallback
}

/** Returns the advertised addresses for clients that do not lead back to their listener's port. */
export function foreignAddresses(config: BrokerConfig, bound: readonly BoundListener[]): string[] {
  return bound.flatMap(({ name, host, port }) => {
    const known = config.listeners.find((one) => one.name === name)
    if (!known?.advertised || known.isController || advertisesLocalPort(known, port)) return []
    const address = `${bracketIpv6(known.advertised.host)}:${known.advertised.port || port}`
    return address === `${bracketIpv6(host)}:${port}` ? [] : [address]
  })
}

/** Whether the listener advertises an address that leads back to this port from this machine. */
function advertisesLocalPort(known: Listener | undefined, port: number): boolean {
  const advertised = known?.advertised ?? null
  return (
    advertised === null ||
    (isLocalHost(advertised.host) && (advertised.port === 0 || advertised.port === port))
  )
}

function isLocalHost(host: string): boolean {
  return host === '' || host === 'localhost' || host === '::1' || host.startsWith('127.')
}

/** Puts an IPv6 address in brackets, so that a port can follow. */
export function bracketIpv6(host: string): string {
  return host.includes(':') ? `[${host}]` : host
}
