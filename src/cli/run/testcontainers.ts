// `samsa run --testcontainers` answers the Docker API calls of the Testcontainers libraries, and
// runs a Samsa broker for each Kafka container.
import process from 'node:process'
import { printable } from '../../../base/printable.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import type { Environment } from '../../config/environment.ts'
import { StartFailure } from '../../config/start-failure.ts'
import type { Finding } from '../../telemetry/finding.ts'
import type { StandingHazards } from '../../testing/hazards/standing-hazards.ts'
import type { CommandContext } from '../shared/context.ts'
import { withProgramName } from '../shared/hints.ts'
import { dockerHostIn, overrideWarning } from '../../docker-api/docker-host.ts'
import { dockerApi } from '../../docker-api/docker-routes.ts'
import { listenForDocker } from '../../docker-api/docker-server.ts'
import { Engine } from '../../docker-api/engine.ts'
import { notice } from '../shared/notice.ts'
import { executeTool } from './container-tools.ts'

const MAX_NOTICES = 100
const MAX_NOTICE_LENGTH = 1000
const OWN_BROKER_OPTIONS = ['topic', 'seed', 'brokers', 'user', 'tls', 'schema-registry']
const ADDRESS_OPTIONS = ['env', 'port', 'schema-registry-port']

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
  /** The warning for a command that has created no container. */
  readonly unusedText = notice(
    'No Kafka container reached Samsa. Check that the tests use Testcontainers, that they were ' +
      'not skipped or cached, and that the build passes DOCKER_HOST on to them.',
  )
  readonly #context: CommandContext
  readonly #overrides: Readonly<Record<string, string>>
  /** Each notice is printed once, however many containers and rounds there are. */
  readonly #notices = new Set<string>()

  /** `overrides` has the configuration from --set and --like. */
  constructor(context: CommandContext, overrides: Readonly<Record<string, string>> = {}) {
    this.#context = context
    this.#overrides = overrides
  }

  /** Opens a new socket, whose brokers get `hazards`. Rejects with StartFailure. */
  async serve(hazards: StandingHazards): Promise<ServedContainers> {
    const context = this.#context
    const notify = (message: string): void => this.#notify(message)
    const warning = overrideWarning(context)
    if (warning !== undefined) notify(warning)
    const network = await context.network()
    const { clock, pause, random } = context
    const engine = new Engine({
      clock,
      random,
      executeTool: (container, words) => executeTool(context, container, words),
      network,
      hazards,
      overrides: this.#overrides,
      notify,
    })
    let directory: { readonly path: string; remove(): void } | undefined
    try {
      directory = context.machine!.temporary()
      const { address, variables } = dockerHostIn(directory.path, process.platform)
      const serve = dockerApi(engine)
      const closeServer = await listenForDocker(address, { clock, pause, notify, serve })
      const close = async (): Promise<readonly Finding[]> => {
        try {
          await closeServer()
          await engine.close()
          return engine.findings
        } finally {
          directory?.remove()
        }
      }
      let closing: Promise<readonly Finding[]> | undefined
      return {
        variables: (ofRun) => ({ ...onlySamsaVariables(ofRun), ...variables }),
        wasUsed: () => engine.hasHadContainer,
        close: () => (closing ??= close()),
      }
    } catch (error) {
      directory?.remove()
      if (error instanceof StartFailure || codeOf(error) === '') throw error
      throw new StartFailure(
        `Cannot create the socket for --testcontainers: ${(error as Error).message}. Set TMPDIR ` +
          'to a writable directory.',
      )
    }
  }

  #notify(message: string): void {
    const text = printable(message.slice(0, MAX_NOTICE_LENGTH))
    if (this.#notices.has(text) || this.#notices.size >= MAX_NOTICES) return
    this.#notices.add(text)
    this.#context.error(notice(withProgramName(text, this.#context.program)))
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
