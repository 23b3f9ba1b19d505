// `samsa ready` checks whether a broker responds. It is meant for health checks and for scripts
// that wait for a broker to start.
import { Backoff } from '../../../base/retry.ts'
import type { Client } from '../../client/index.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { DEFAULT_ADDRESS } from '../../client/printed-command.ts'
import { type Arguments, type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { withCommandConfig } from '../shared/command-config.ts'
import { loadConfiguration } from '../shared/configuration.ts'
import { CONFIGURATION_OPTIONS } from '../../project/options.ts'
import { bootstrapOf, CONNECTION_OPTIONS, withClient } from '../shared/connection.ts'
import { defaultCluster } from '../shared/default-cluster.ts'
import type { CommandContext } from '../shared/context.ts'
import { localAddress } from '../shared/hints.ts'
import { secondsToWait } from '../shared/option-values.ts'
import { peekMetadata } from '../../client/admin/cluster.ts'

/**
 * The image's health check sets this variable. The output then also names the request that
 * docker/bin/samsa-probe can repeat, unless the listener uses TLS.
 */
const HEALTH_CHECK_VARIABLE = 'HEALTH_CHECK_OF_SAMSA'

export const readyDeclaration = {
  name: 'ready',
  summary:
    'Check whether a broker is ready. Exit with code 0 if it accepts requests, and with 1 ' +
    'otherwise',
  operands: ['[server.properties]'],
  options: {
    'bootstrap-server': {
      ...CONNECTION_OPTIONS['bootstrap-server'],
      brief: "Check this broker (default: the configured address, or the project's broker)",
      doc:
        'Check the broker at this address (default: the address configured by the properties ' +
        "file and the environment, or the project's broker)",
    },
    'command-config': CONNECTION_OPTIONS['command-config'],
    port: {
      ...CONFIGURATION_OPTIONS.port,
      doc: 'Check the local broker that was started with --port N',
    },
    set: {
      ...CONFIGURATION_OPTIONS.set,
      doc:
        "Repeat a --set option from the broker's start command, if that option changes the " +
        "broker's address",
    },
    override: {
      ...CONFIGURATION_OPTIONS.override,
      doc:
        "Repeat an --override option from the broker's start command, if that option changes " +
        "the broker's address",
    },
    brokers: { type: 'string', value: 'N', doc: 'Require at least N live brokers (default: 1)' },
    wait: {
      type: 'string',
      short: 'w',
      value: 'SECONDS',
      doc: 'Keep retrying for up to SECONDS (default: 0)',
    },
  },
  examples: ['samsa ready --wait 30 && npm test'],
  aliases: {
    commands: [{ typed: 'health|healthcheck|ping|wait', advice: "Use the command 'ready'." }],
  },
} as const satisfies CommandDeclaration

export async function ready(context: CommandContext, words: readonly string[]): Promise<number> {
  const { options, operands } = parseArguments(readyDeclaration, words)
  const seconds = secondsToWait(options.wait)
  const minBrokers = brokerCountOf(options.brokers ?? '1')
  const { 'bootstrap-server': given, 'command-config': file } = options
  const configured =
    given === undefined ? await configuredExpectations(context, operands[0], options) : undefined
  const selectors = [...operands, options.port ?? [], options.set, options.override].flat()
  const isDefault = selectors.length === 0 && configured?.servers === DEFAULT_ADDRESS
  if (configured && !isDefault && file !== undefined) {
    context.error('samsa: Ignoring --command-config, which requires --bootstrap-server.\n')
  }
  const expectations = async (): Promise<Expectations> => {
    if (configured && !isDefault) return configured
    const chosen = await defaultCluster(context, options)
    const servers = chosen.options['bootstrap-server'] ?? DEFAULT_ADDRESS
    if (configured?.servers === servers && file === undefined) return configured
    return { servers, context: withCommandConfig(chosen.context, file), isGuest: false }
  }
  // Reject an invalid address now, because the loop below would retry it.
  bootstrapOf(given ?? configured?.servers)
  const backoff = new Backoff(context.clock, { timeoutMs: seconds * 1000, maxMs: 200 })
  for (;;) {
    try {
      // The project's broker may start while this command waits.
      const requested = await expectations()
      const { servers, isGuest } = requested
      const check = async (client: Client): Promise<number> => {
        // A controller does not serve Metadata, so it counts as ready when it responds.
        const request =
          isGuest || (await client.isControllerBootstrap()) ? 'ApiVersions' : 'Metadata'
        if (request === 'Metadata') await requireBrokers(client, servers, minBrokers)
        const namesRequest = context.environment[HEALTH_CHECK_VARIABLE] && !requested.usesTls
        context.out(`ready at ${servers}${namesRequest ? ` ${request}` : ''}\n`)
        return 0
      }
      return await withClient(requested.context, servers, check, { checksCluster: false })
    } catch (error) {
      if (!(error instanceof StartFailure) || error.exitCode !== EXIT_FAILURE) throw error
      if (backoff.isOver) throw error
    }
    await context.pause(backoff.failed())
  }
}

/** Throws StartFailure if fewer than `min` brokers are live. */
async function requireBrokers(client: Client, servers: string, min: number): Promise<void> {
  const count = (await peekMetadata(client, [])).brokers.length
  if (count === 0)
    throw new StartFailure(`The server at ${servers} is responding, but no broker is ready yet.`)
  if (count < min)
    throw new StartFailure(`Only ${count} of ${min} brokers are ready at ${servers}.`)
}

interface Expectations {
  readonly servers: string
  readonly context: CommandContext
  /**
   * The command has no credentials for this listener, so it only checks that the broker responds.
   */
  readonly isGuest: boolean
  readonly usesTls?: boolean
}

/** Finds the local broker's address from the properties file, the options and the environment. */
async function configuredExpectations(
  context: CommandContext,
  file: string | undefined,
  { port: portOption, set, override }: Arguments<typeof readyDeclaration>['options'],
): Promise<Expectations> {
  const config = loadConfiguration(context, file, {
    port: portOption,
    'data-dir': undefined,
    set,
    override,
    'strict-config': false,
    skipsClientVariables: true,
  })
  const servers = localAddress(config, config.listeners)
  const port = Number(servers.slice(servers.lastIndexOf(':') + 1))
  const listener = config.listeners.find((one) => one.port === port)
  if (listener === undefined || listener.protocol === 'PLAINTEXT') {
    return { servers, context, isGuest: false }
  }
  if (!listener.protocol.endsWith('SSL')) return { servers, context, isGuest: true }
  const { readyNetwork } = await import('./network.ts')
  const network = await readyNetwork(context, config, listener)
  return {
    servers,
    context: { ...context, network: async () => network },
    isGuest: true,
    usesTls: true,
  }
}

function brokerCountOf(text: string): number {
  if (/^\d{1,6}$/.test(text)) return Number(text)
  throw usageFailure(`Invalid value '${text}' for --brokers: expected an integer, such as 3.`)
}
