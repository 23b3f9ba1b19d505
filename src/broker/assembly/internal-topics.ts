// Internal topics that have the settings of an ordinary one. Earlier versions of Samsa made them so
// when a client asked for their metadata before any coordinator did, and retention then took
// committed offsets away.
import type { BrokerConfig } from '../../config/load.ts'
import { SET } from '../controller/configs.ts'
import { RESOURCE_TOPIC } from '../controller/image.ts'
import { INTERNAL_TOPICS, internalTopic } from '../handlers/internal-topics.ts'
import type { Node } from '../handlers/node.ts'

export interface MendedParts {
  readonly config: BrokerConfig
  readonly metadata: Node['metadata']
  readonly note: (level: 'info' | 'warn', line: string) => void
}

/** Gives each internal topic without a `cleanup.policy` of its own the settings that it lacks. The
 * number of its partitions stays: groups are found by it. */
export function mendInternalTopics({ config, metadata, note }: MendedParts): void {
  const image = metadata.image()
  for (const name of INTERNAL_TOPICS) {
    const own = image.config(RESOURCE_TOPIC, name)
    if (!image.topicsByName.has(name) || own.has('cleanup.policy')) continue
    const configs = internalTopic(config, name)!.configs.filter((each) => !own.has(each.name))
    const resource = {
      resourceType: RESOURCE_TOPIC,
      resourceName: name,
      configs: configs.map((each) => ({ ...each, configOperation: SET })),
    }
    const settings = configs.map((each) => `${each.name}=${each.value}`).join(', ')
    const request = { resources: [resource], validateOnly: false }
    metadata.call('incrementalAlterConfigs', request, (reply) => {
      const failure = 'refused' in reply ? reply.refused : reply.responses[0]!.errorCode
      if (failure === 0) note('info', `${name} had the settings of an ordinary topic: ${settings}`)
      else note('warn', `${name} has the settings of an ordinary topic: set ${settings}`)
    })
  }
}
