// The setup that `samsa schema-registry` and `samsa start --schema-registry-port` share: the HTTP
// port, and a registry that is backed by Kafka and parses schemas in a worker thread.
import path from 'node:path'
import type { ClientOptions } from '../../../client/client.ts'
import {
  SchemaWorker,
  KafkaStore,
  openRegistryPort,
  Registry,
} from '../../../addons/registry/index.ts'
import type { KafkaStoreOptions } from '../../../addons/registry/kafka-store.ts'
import type { RestPort } from '../../../net/rest/port.ts'
import { REGISTRY_CLIENT_ID } from '../../../telemetry/own-clients.ts'
import { builtFiles } from '../built-files.ts'
import type { CommandContext } from '../context.ts'
import { awaitPortOpen } from './rest-ports.ts'
import { version } from '../version.ts'

/** The defaults of Confluent Schema Registry. */
export const REGISTRY_DEFAULTS = {
  topic: '_schemas',
  groupId: 'schema-registry',
  level: 'BACKWARD',
  replicationFactor: 3,
} as const

const REQUEST_TIMEOUT_MS = 10_000

/**
 * Opens the registry's port. `option` is the option to suggest if that fails. Rejects with
 * StartFailure.
 */
export function takePort(
  options: Parameters<typeof openRegistryPort>[0],
  option: string,
): Promise<RestPort> {
  return awaitPortOpen(
    openRegistryPort(options),
    `the schema registry on port ${options.address.port}`,
    option,
  )
}

export function startRegistry(
  { clock }: CommandContext,
  toCluster: Pick<ClientOptions, 'network' | 'bootstrap' | 'prefersBootstrap'>,
  {
    like,
    ...options
  }: Omit<KafkaStoreOptions, 'client'> & { readonly like?: string | null | undefined },
): { readonly registry: Registry; readonly store: KafkaStore } {
  const own = { clock, clientId: REGISTRY_CLIENT_ID, requestTimeoutMs: REQUEST_TIMEOUT_MS }
  const store = new KafkaStore({ ...options, client: { ...toCluster, ...own } })
  const examiner = new SchemaWorker(path.join(builtFiles(), 'formats.cjs'), clock)
  return { registry: new Registry(store, examiner, version(), like), store }
}
