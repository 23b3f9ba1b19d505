// Connects a command to a cluster, and turns client errors into messages for the user.
import { errors } from '../../../protocol/errors.ts'
import { CLOSED_BY_SERVER } from '../../client/errors.ts'
import { Client, ClientError, KafkaError } from '../../client/index.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { formatAddress, printedCommand } from '../../client/printed-command.ts'
import type { Address } from '../../net/network.ts'
import { PeerError } from '../../net/peer.ts'
import { TlsClosed } from '../../net/session.ts'
import { splitList } from './arguments.ts'
import { type BrokerWait, waitForBroker } from './broker-wait.ts'
import type { CommandContext } from './context.ts'
import { waitNotices } from './wait-notices.ts'
import { sandboxAdvice } from '../../net/denied-sockets.ts'
import { IDENTIFY_TIMEOUT_MS, otherClusterProblem } from '../../client/connection/advertised.ts'

export const CONNECTION_OPTIONS = {
  'bootstrap-server': {
    type: 'string',
    short: 'b',
    value: 'HOST:PORT',
    brief: "Connect to this broker (default: the project's, or localhost:9092 without samsa.yaml)",
    doc:
      'Connect to this broker. Separate several addresses with commas (default: the broker of ' +
      "'samsa run', the project's broker or cluster, or else localhost:9092 unless the project has samsa.yaml)",
  },
  'command-config': {
    type: 'string',
    value: 'FILE',
    brief: 'Read TLS and SASL client properties from FILE',
    doc: 'Read TLS and SASL settings, such as security.protocol, from a Java client properties file',
  },
} as const

const DEFAULT_PORT = 9092
/** The error codes whose messages need no further explanation. */
const CONNECTION_ERRORS: readonly string[] = ['UNREACHABLE', 'LOGIN_REFUSED']

interface ClientSettings {
  readonly clientId?: string | undefined
  readonly requestTimeoutMs?: number | undefined
  /** Retries the first connection. By default it is tried once. */
  readonly wait?: BrokerWait
  /** Whether to fail if an advertised address leads to another cluster. Default: true. */
  readonly checksCluster?: boolean
}

/**
 * Runs `use` with a connected client and then closes it. Client and broker errors are thrown as
 * StartFailure.
 */
export async function withClient<Result>(
  context: CommandContext,
  servers: string | undefined,
  use: (client: Client) => Promise<Result>,
  settings: ClientSettings = {},
): Promise<Result> {
  const { clientId = 'samsa-cli', requestTimeoutMs, wait, checksCluster = true } = settings
  const bootstrap = bootstrapOf(servers)
  const network = await context.network()
  const { clock, commandConfig } = context
  const target = { bootstrap, commandConfig, isExplicit: servers !== undefined }
  const cluster = { network, bootstrap, target }
  const client = new Client({
    ...cluster,
    clock,
    clientId,
    requestTimeoutMs,
    ...waitNotices(context),
  })
  try {
    await (wait === undefined ? client.bootstrap() : waitForBroker(client, wait))
    await checkExpectedCluster(context, client)
    const other = checksCluster && (await otherClusterProblem(client, 'all'))
    if (other) throw new StartFailure(`${other.message} ${other.fix} Nothing was changed.`)
    return await use(client)
  } catch (error) {
    throw toStartFailure(error, bootstrap)
  } finally {
    await client.close()
  }
}

async function checkExpectedCluster({ expectedCluster }: CommandContext, client: Client) {
  if (expectedCluster === undefined) return
  const found = (await client.identify(IDENTIFY_TIMEOUT_MS.all))?.clusterId
  if (found === undefined || found === expectedCluster.clusterId) return
  throw new StartFailure(
    `The broker at ${client.target.bootstrap.map(formatAddress).join(',')} is not the one that is running in ` +
      `${expectedCluster.directory}. Pass the address of the broker that you mean with ` +
      '--bootstrap-server.',
  )
}

/** Parses the addresses in --bootstrap-server or a similar option. Throws StartFailure. */
export function bootstrapOf(servers: string | undefined, option = '--bootstrap-server'): Address[] {
  return splitList(servers ?? `localhost:${DEFAULT_PORT}`).map((text) => addressOf(text, option))
}

export function parseAddress(text: string): Address {
  return addressOf(text, '--bootstrap-server')
}

function addressOf(text: string, option: string): Address {
  const address = text.replace(/^\s*:/, 'localhost:')
  const match = /^\s*(?:\[([^\]]+)\]|([^:[\]\s]+))(?::(\d{1,5}))?\s*$/.exec(address)
  const port = Number(match?.[3] ?? DEFAULT_PORT)
  // The resolver would read a bare number as an IPv4 address.
  const bare = Number(/^\s*(\d+)\s*$/.exec(text)?.[1])
  if (match === null || !isPort(port) || !Number.isNaN(bare)) {
    const hint = isPort(bare) ? ` Did you mean localhost:${bare}?` : ''
    throw usageFailure(`Invalid value '${text}' for ${option}: expected HOST:PORT.${hint}`)
  }
  return { host: match[1] ?? match[2]!, port }
}

function isPort(number: number): boolean {
  return number >= 1 && number <= 65_535
}

/**
 * Converts a client error into a StartFailure, and returns other errors unchanged. `adviceIfDown`
 * is the advice to give if nothing is listening.
 */
export function toStartFailure(
  error: unknown,
  bootstrap: readonly Address[],
  adviceIfDown = `Run 'samsa start${portOption(bootstrap)}' to start one, or pass another address with ` +
    '--bootstrap-server',
): unknown {
  if (error instanceof ClientError && error.code === 'NO_BROKER') {
    const tried = bootstrap.map(({ host, port }) => `${host}:${port}`).join(', ')
    const cause = error.cause instanceof PeerError ? error.cause.cause : undefined
    if (cause instanceof TlsClosed) {
      const message = `TLS handshake with ${tried} failed: ${cause.message}. See the broker's log.`
      return new StartFailure(message, EXIT_FAILURE, error)
    }
    if (/\bEPERM\b/.test(error.message)) {
      const advice = sandboxAdvice('connections, even to local ports')
      return new StartFailure(`Cannot connect to ${tried} (EPERM). ${advice}`, EXIT_FAILURE, error)
    }
    if (error.hasTimedOut && error.cause === undefined) {
      const advice = 'Check whether the broker is paused or overloaded, or behind a firewall'
      const message = `No broker is responding at ${tried}. The connection timed out. ${advice}.`
      return new StartFailure(message, EXIT_FAILURE, error)
    }
    const isUnresolved = ({ host }: Address): boolean =>
      ['ENOTFOUND', 'EAI_AGAIN'].some((code) => error.message.includes(`${code} ${host}`))
    const adviceIfNotConnected = bootstrap.every(isUnresolved)
      ? 'The host name could not be resolved. Check its spelling and your network connection'
      : adviceIfDown
    const advice =
      error.cause === undefined
        ? adviceIfNotConnected
        : `${CLOSED_BY_SERVER} If its listener uses TLS, pass matching settings in ` +
          "--command-config. Also check that this is not an HTTP port such as the console's"
    return new StartFailure(`No broker is responding at ${tried}. ${advice}.`, EXIT_FAILURE, error)
  }
  if (error instanceof ClientError && CONNECTION_ERRORS.includes(error.code)) {
    return new StartFailure(`${error.message}.`, EXIT_FAILURE, error)
  }
  if (error instanceof PeerError && error.code === 'CONNECT_FAILED') {
    return new StartFailure(
      `The broker is no longer reachable: ${error.message}.`,
      EXIT_FAILURE,
      error,
    )
  }
  if (error instanceof PeerError) {
    const advice =
      error.code === 'CONNECTION_LOST'
        ? " Check the broker's log. If its listener requires SASL, pass the credentials in " +
          '--command-config.'
        : ''
    const message = `The connection to the broker failed: ${error.message}.${advice}`
    return new StartFailure(message, EXIT_FAILURE, error)
  }
  if (error instanceof ClientError) {
    return new StartFailure(`The request failed: ${error.message}.`, EXIT_FAILURE, error)
  }
  if (error instanceof KafkaError) {
    return new StartFailure(
      `The broker rejected the request: ${error.message}.`,
      EXIT_FAILURE,
      error,
    )
  }
  return error
}

/**
 * Returns the --port option with which `samsa start` would listen on the address that was tried.
 */
function portOption([first]: readonly Address[]): string {
  return first === undefined || first.port === DEFAULT_PORT ? '' : ` --port ${first.port}`
}

/**
 * Converts an unknown-topic error into a StartFailure, and returns other errors unchanged. `more`
 * is appended to the advice.
 */
export function unknownTopic(client: Client, error: unknown, topic: string, more = ''): unknown {
  const isUnknown =
    error instanceof KafkaError && error.errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION
  if (!isUnknown) return error
  return new StartFailure(`Topic ${topic} does not exist. ${listAdvice(client, 'topics')}${more}.`)
}

/** Returns the advice to list the topics or groups of the cluster that `client` is connected to. */
export function listAdvice(client: Client, what: 'topics' | 'groups'): string {
  return `Run '${printedCommand(client.target, what, 'list')}' to see all ${what}`
}

export function unknownPartition(topic: string, partition: number, count: number): StartFailure {
  const valid = count === 1 ? 'Its only partition is 0' : `Its partitions are 0 to ${count - 1}`
  return usageFailure(`Topic ${topic} has no partition ${partition}. ${valid}.`)
}
