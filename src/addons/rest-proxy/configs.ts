// Reads and changes topic and broker configurations for API v2 and v3.
import { RESOURCE_BROKER, RESOURCE_TOPIC } from '../../../protocol/codes.ts'
import type { Client } from '../../client/client.ts'
import {
  alterConfigs,
  type ConfigChange,
  describeConfigs,
  type DescribedConfigs,
} from '../../client/admin/configs.ts'
import { byText } from './call.ts'
import { check } from './errors.ts'

/** A topic or a broker. The broker name '' stands for the cluster-wide broker defaults. */
export interface ConfigOwner {
  readonly kind: 'topic' | 'broker'
  readonly name: string
}

export type Config = DescribedConfigs['configs'][number]

const RESOURCE_TYPES = { topic: RESOURCE_TOPIC, broker: RESOURCE_BROKER } as const

/**
 * Returns the configuration of each owner, sorted by key. `owners` must be either topics or a
 * single broker.
 */
export async function configsOf(
  client: Client,
  owners: readonly ConfigOwner[],
): Promise<Config[][]> {
  if (owners.length === 0) return []
  const type = RESOURCE_TYPES[owners[0]!.kind]
  const names = owners.map(({ name }) => name)
  const results = await describeConfigs(client, type, names, { includeSynonyms: true })
  const byName = new Map(results.map((result) => [result.resourceName, result]))
  return owners.map(({ kind, name }) => {
    const result = byName.get(name)!
    check(result, `configuration of ${kind} ${name}`)
    return result.configs.toSorted(byText((config) => config.name))
  })
}

export async function changeConfigs(
  client: Client,
  { kind, name }: ConfigOwner,
  changes: readonly ConfigChange[],
  validateOnly = false,
): Promise<void> {
  const result = await alterConfigs(client, [RESOURCE_TYPES[kind], name], changes, validateOnly)
  check(result, `configuration of ${kind} ${name}`)
}
