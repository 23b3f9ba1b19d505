// Runs an in-memory schema registry for a cp-schema-registry container. It does not connect to
// the broker that the container's variables name.
import type { Clock } from '../../base/clock.ts'
import { VERSION } from '../../base/version.ts'
import { examine } from '../addons/registry/bundled-formats.ts'
import { LEVELS, memoryStore, openRegistryPort, Registry } from '../addons/registry/index.ts'
import type { Environment } from '../config/environment.ts'
import { usageFailure } from '../../base/start-failure.ts'
import { type Container, loggerOf, type Service } from './container.ts'
import { likeOf } from './images.ts'

type Level = (typeof LEVELS)[number]

const DEFAULT_PORT = 8081

/** Rejects with StartFailure. */
export async function startRegistryService(
  container: Container,
  environment: Environment,
  { clock, overrides }: { readonly clock: Clock; readonly overrides: Environment },
): Promise<Service> {
  const setting = (name: string): string | undefined =>
    environment[`SCHEMA_REGISTRY_${name}`]?.trim() || undefined
  if ((setting('AUTHENTICATION_METHOD') ?? 'NONE').toUpperCase() !== 'NONE') {
    throw usageFailure(
      'Its stand-in does not authenticate clients. Remove SCHEMA_REGISTRY_AUTHENTICATION_METHOD.',
    )
  }
  const level = parseLevel(
    setting('SCHEMA_COMPATIBILITY_LEVEL') ?? setting('AVRO_COMPATIBILITY_LEVEL') ?? 'BACKWARD',
  )
  const log = loggerOf(container)
  const address = { host: httpHostOf(container), port: parsePort(setting('LISTENERS')) }
  const port = await openRegistryPort({ network: container.network, clock, log, address })
  const like = overrides['samsa.like'] ?? likeOf(container.spec.image)?.like
  const registry = memoryRegistry(container, clock, { level, like })
  port.serve((request) => registry.serve(request))
  // Tests wait for this line.
  log.info('Server started, listening for requests...')
  return {
    stop: async () => {
      await port.close()
      await registry.close()
    },
  }
}

export function memoryRegistry(
  container: Container,
  clock: Clock,
  { level, like }: { readonly level?: Level; readonly like: string | undefined },
): Registry {
  const store = memoryStore(clock, container.hostname, level)
  return new Registry(store, { examine, close: () => undefined }, VERSION, like)
}

/**
 * The host's ports are on loopback either way. 0.0.0.0 lets clients other than browsers use any
 * host name, which other containers need for an alias with a dot.
 */
export function httpHostOf({ presence }: Container): string {
  return presence === undefined ? 'localhost' : '0.0.0.0'
}

function parseLevel(text: string): Level {
  const level = LEVELS.find((name) => name === text.toUpperCase())
  if (level !== undefined) return level
  throw usageFailure(`Invalid compatibility level '${text}': expected one of ${LEVELS.join(', ')}.`)
}

function parsePort(listeners: string | undefined): number {
  if (listeners === undefined) return DEFAULT_PORT
  const port = /^http:\/\/[^,/]*:(\d{1,5})\/?$/.exec(listeners)?.[1]
  if (port !== undefined) return Number(port)
  throw usageFailure(
    `Invalid value '${listeners}' for SCHEMA_REGISTRY_LISTENERS: expected one http listener, ` +
      `such as http://0.0.0.0:${DEFAULT_PORT}.`,
  )
}
