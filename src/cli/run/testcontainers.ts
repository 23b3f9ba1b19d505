// `samsa run --testcontainers` answers the Docker API calls of the Testcontainers libraries, and
// runs a Samsa broker for each Kafka container.
import process from 'node:process'
import { printable, startOf } from '../../../base/printable.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import type { Environment } from '../../config/environment.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import type { Finding } from '../../telemetry/finding.ts'
import type { StandingHazards } from '../../testing/hazards/run/standing-hazards.ts'
import type { CommandContext } from '../shared/context.ts'
import { withProgramName } from '../shared/hints.ts'
import { dockerHostIn, overrideWarning, variablesFor } from '../../docker-api/docker-host.ts'
import { type DockerApi, forwardingApi, standaloneApi } from '../../docker-api/docker-api.ts'
import {
  type DockerServerOptions,
  listenForDocker,
  listenForDockerOnTcp,
} from '../../docker-api/docker-server.ts'
import type { EngineSettings } from '../../docker-api/engine.ts'
import {
  engineCandidates,
  findEngine,
  type Host,
  mountVariables,
} from '../../docker-api/forwarding/discovery.ts'
import { hostOverride } from '../../docker-api/forwarding/published-ports.ts'
import type { RealEngine } from '../../docker-api/forwarding/real-engine.ts'
import { brokerImageHint } from '../../docker-api/images.ts'
import { outlineOf } from '../../docker-api/shell-words.ts'
import { sandboxAdvice } from '../../net/denied-sockets.ts'
import { notice } from '../shared/notice.ts'
import { executeTool } from './container-tools.ts'
import type { ContainerOptions } from './testcontainers-options.ts'

const MAX_NOTICES = 100
const MAX_NOTICE_LENGTH = 1000
const OWN_BROKER_OPTIONS = [
  'topic',
  'seed',
  'brokers',
  'user',
  'tls',
  'schema-registry',
  'mqtt',
  'route',
  'routes',
]
const ADDRESS_OPTIONS = ['env', 'port', 'schema-registry-port', 'mqtt-port']

/** The Docker API for one run of the command. */
export interface ServedContainers {
  /** Returns the command's variables, given those that point at the broker of `samsa run`. */
  variables(ofRun: Environment): Environment
  /** Whether the command has created a container. */
  wasUsed(): boolean
  /** Closes the socket, stops all brokers, and resolves with their findings. Idempotent. */
  close(): Promise<readonly Finding[]>
}

export class Testcontainers {
  readonly #options: ContainerOptions
  readonly #context: CommandContext
  readonly #overrides: Readonly<Record<string, string>>
  /** Each notice is printed once, however many containers and rounds there are. */
  readonly #notices = new Set<string>()
  readonly #rejectedCommands = new Set<string>()
  #realEngine: RealEngine | undefined
  #lastRejection: string | undefined
  #hasForwarded = false
  #hasHadClient = false

  /** `overrides` has the configuration from --set and --like. */
  constructor(
    context: CommandContext,
    options: ContainerOptions,
    overrides: Readonly<Record<string, string>> = {},
  ) {
    this.#context = context
    this.#options = options
    this.#overrides = overrides
  }

  /** The warning for a command that has created no Kafka container. */
  get unusedText(): string {
    return this.#format(
      this.#lastRejection === undefined
        ? `No Kafka container reached Samsa. ${this.#unusedAdvice()}`
        : `No Kafka container was started. ${this.#lastRejection}`,
    )
  }

  /** Names the rejected commands again, because the tests' output buries a notice. */
  get rejectedText(): string {
    return [...this.#rejectedCommands].join('')
  }

  /** Finds the engine for --other-containers, which can take a while. Rejects with StartFailure. */
  async prepare(): Promise<void> {
    if (!this.#options.forwards) return
    const notify = (message: string): void => this.#notify(message)
    this.#realEngine ??= await findEngine(
      engineCandidates(this.#host()),
      this.#context.clock,
      notify,
    )
  }

  /** Opens a new socket, whose brokers get `hazards`. Rejects with StartFailure. */
  async serve(hazards: StandingHazards): Promise<ServedContainers> {
    const context = this.#context
    const notify = (message: string): void => this.#notify(message)
    const warning = overrideWarning(context)
    if (warning !== undefined) notify(warning)
    const network = await context.network()
    const { clock, pause, random } = context
    const { api, ofEngine } = await this.#createApi({
      kafkaImages: this.#options.kafkaImages,
      clock,
      random,
      executeTool: (container, words) => executeTool(context, container, words),
      execRejected: (command, reason) => {
        notify(reason)
        const text = this.#format(`Did not run this command in a container: ${outlineOf(command)}`)
        if (this.#rejectedCommands.size < MAX_NOTICES) this.#rejectedCommands.add(text)
      },
      network,
      hazards,
      overrides: this.#overrides,
      notify,
    })
    const { engine } = api
    const rejected = (message: string): void => {
      this.#lastRejection = message
      notify(message)
    }
    const connected = (): void => void (this.#hasHadClient = true)
    const options = { ...api, clock, pause, notify: rejected, connected }
    const server = await this.#listen(options).catch(async (error: unknown) => {
      await api.close()
      throw error
    })
    const close = async (): Promise<readonly Finding[]> => {
      await server.close().finally(() => api.close())
      return engine.findings
    }
    let closing: Promise<readonly Finding[]> | undefined
    return {
      variables: (ofRun) => ({ ...onlySamsaVariables(ofRun), ...server.variables, ...ofEngine }),
      wasUsed: () => engine.hasHadContainer,
      close: () => (closing ??= close()),
    }
  }

  async #listen(options: DockerServerOptions) {
    if (this.#options.usesTcp) {
      const { url, close } = await listenForDockerOnTcp(options)
      return { variables: variablesFor(url), close }
    }
    let directory: { readonly path: string; remove(): void } | undefined
    try {
      directory = this.#context.machine.temporary()
      const { address, variables } = dockerHostIn(directory.path, process.platform)
      const close = await listenForDocker(address, options)
      return { variables, close: () => close().finally(() => directory?.remove()) }
    } catch (error) {
      directory?.remove()
      if (error instanceof StartFailure || codeOf(error) === '') throw error
      const instead = this.#options.forwards
        ? undefined
        : 'add --docker-tcp after --testcontainers to use a loopback port, which every local user can reach'
      const detail =
        directory !== undefined && codeOf(error) === 'EPERM'
          ? ` (EPERM). ${sandboxAdvice('Unix sockets', instead)}`
          : `: ${(error as Error).message}. Set TMPDIR to a writable directory.`
      throw new StartFailure(`Cannot create the socket for --testcontainers${detail}`)
    }
  }

  async #createApi(settings: EngineSettings): Promise<{ api: DockerApi; ofEngine?: Environment }> {
    await this.prepare()
    const real = this.#realEngine
    if (real === undefined) return { api: standaloneApi(settings) }
    const { relayImage } = this.#options
    const forwarded = (image: string): void => {
      this.#hasForwarded = true
      this.#notify(`Passed ${image} to the engine at ${real.socketPath}. ${brokerImageHint(image)}`)
    }
    const override = hostOverride(this.#context)
    const api = forwardingApi(settings, { real, relayImage, override, forwarded })
    return { api, ofEngine: mountVariables(real, this.#host()) }
  }

  #host(): Host {
    const { environment, fs } = this.#context
    return { environment, fs, platform: process.platform, uid: process.getuid?.() }
  }

  #unusedAdvice(): string {
    if (this.#hasForwarded) {
      return (
        'All containers went to your engine. If one of them is Kafka, pass its image to ' +
        '--kafka-image.'
      )
    }
    return this.#hasHadClient
      ? "The command reached Samsa's Docker API, so check its output for an earlier error or " +
          'for skipped tests.'
      : 'Check that the tests use Testcontainers, that they were not skipped or cached, and that ' +
          'the build passes DOCKER_HOST on to them.'
  }

  #notify(message: string): void {
    const text = this.#format(message)
    if (this.#notices.has(text) || this.#notices.size >= MAX_NOTICES) return
    this.#notices.add(text)
    this.#context.error(text)
  }

  #format(message: string): string {
    const text = printable(startOf(message, MAX_NOTICE_LENGTH).trimEnd())
    return notice(withProgramName(text, this.#context.program))
  }
}

/** Warns about options for the run's own broker, unless the command can learn its address. */
export function warnAboutIgnoredOptions(
  context: CommandContext,
  options: Readonly<Record<string, unknown>>,
): void {
  const isGiven = (name: string): boolean => [options[name]].flat().some(Boolean)
  const ignored = OWN_BROKER_OPTIONS.filter(isGiven).map((name) => `--${name}`)
  if (ignored.length === 0 || ADDRESS_OPTIONS.some(isGiven)) return
  context.error(
    notice(
      `Kafka containers ignore ${ignored.join(', ')}. Such options apply only to the run's own ` +
        'broker. Configure a container in the test, or with --set.',
    ),
  )
}

/**
 * Omits variables such as SPRING_KAFKA_BOOTSTRAP_SERVERS. They could override a test's own
 * settings, and send the application to another broker than the container's.
 */
function onlySamsaVariables(variables: Environment): Environment {
  return Object.fromEntries(Object.entries(variables).filter(([name]) => name.startsWith('SAMSA_')))
}
