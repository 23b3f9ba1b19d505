// Reads and changes topic and broker configurations for API v2 and v3.
import { DescribeConfigs } from '../../../protocol/api/32-describe-configs.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import type { Client } from '../../client/client.ts'
import { byText } from './call.ts'
import { check } from './errors.ts'

/** A topic or a broker. The broker name '' stands for the cluster-wide broker defaults. */
export interface ConfigOwner {
  readonly kind: 'topic' | 'broker'
  readonly name: string
}

export type Config = ResponseOf<typeof DescribeConfigs>['results'][number]['configs'][number]

export interface ConfigChange {
  readonly name: string
  readonly value: string | null
  readonly isDeleted: boolean
}

const RESOURCE_TYPES = { topic: 2, broker: 4 } as const

/**
 * Returns the configuration of each owner, sorted by key. `owners` must be either topics or a
 * single broker.
 */
export async function configsOf(
  client: Client,
  owners: readonly ConfigOwner[],
): Promise<Config[][]> {
  if (owners.length === 0) return []
  const resources = owners.map((owner) => ({ ...resourceOf(owner), configurationKeys: null }))
  const draft = { resources, includeSynonyms: true }
  const { results } = await client.send(DescribeConfigs, draft, { to: nodeOf(owners[0]!) })
  const byName = new Map(results.map((result) => [result.resourceName, result]))
  return owners.map(({ kind, name }) => {
    const result = byName.get(name)!
    check(result, `configuration of ${kind} ${name}`)
    return result.configs.toSorted(byText((config) => config.name))
  })
}

export async function changeConfigs(
  client: Client,
  owner: ConfigOwner,
  changes: readonly ConfigChange[],
  validateOnly = false,
): Promise<void> {
  const configs = changes.map(({ name, value, isDeleted }) => {
    return { name, value, configOperation: isDeleted ? 1 : 0 }
  })
  const draft = { resources: [{ ...resourceOf(owner), configs }], validateOnly }
  const { responses } = await client.send(IncrementalAlterConfigs, draft, { to: nodeOf(owner) })
  check(responses[0]!, `configuration of ${owner.kind} ${owner.name}`)
}

function resourceOf({ kind, name }: ConfigOwner): { resourceType: number; resourceName: string } {
  return { resourceType: RESOURCE_TYPES[kind], resourceName: name }
}

function nodeOf({ kind, name }: ConfigOwner): number | 'any' {
  return kind === 'broker' && name !== '' ? Number(name) : 'any'
}
