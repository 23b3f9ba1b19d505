// Finds the topics that recorded requests are about, including those of configuration requests.
import { RESOURCE_TOPIC } from '../../../protocol/codes.ts'
import type { SeenRequest } from './request-log.ts'

const CHANGING_APIS = /^(Produce|Create(Topics|Partitions)|.*OffsetCommit|.*AlterConfigs)$/

interface Resource {
  readonly resourceType: number
  readonly resourceName: string
}

export function topicsNamedIn({ api, topics, body }: SeenRequest): readonly string[] {
  // Before version 6, this request lists only names.
  if (api === 'DeleteTopics') return [...topics, ...((body['topicNames'] ?? []) as string[])]
  if (!api.endsWith('Configs')) return topics
  const resources = (body['resources'] ?? []) as readonly Resource[]
  return resources.flatMap((one) => (one.resourceType === RESOURCE_TOPIC ? one.resourceName : []))
}

/** Returns the topics whose records, committed offsets or settings the requests have changed. */
export function topicsChangedBy(requests: readonly SeenRequest[]): Set<string> {
  const changing = requests.filter(({ api, error }) => error === null && CHANGING_APIS.test(api))
  return new Set(changing.flatMap(topicsNamedIn))
}
