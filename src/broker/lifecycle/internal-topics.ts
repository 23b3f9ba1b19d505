// Repairs internal topics that have the settings of an ordinary topic. Earlier versions of Samsa
// created them that way when a client requested their metadata before any coordinator did.
// Retention then deleted committed offsets.
import type { BrokerConfig } from '../../config/load.ts'
import { SET } from '../controller/configs.ts'
import { RESOURCE_TOPIC } from '../controller/image.ts'
import { INTERNAL_TOPICS, internalTopic } from '../handlers/metadata/internal-topics.ts'
import type { Node } from '../handlers/dispatch/node.ts'

export interface RepairOptions {
  readonly config: BrokerConfig
  readonly metadata: Node['metadata']
  readonly note: (level: 'info' | 'warn', line: string) => void
}

/**
 * Adds the missing settings to each internal topic that has no `cleanup.policy` override. The
 * partition count stays the same, because it determines which partition holds each group.
 */
export function repairInternalTopics({ config, metadata, note }: RepairOptions): void {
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
    metadata.call('incrementalAlterConfigs', request, (response) => {
      const failure = 'rejected' in response ? response.rejected : response.responses[0]!.errorCode
      if (failure === 0)
        note(
          'info',
          `The internal topic ${name} had the configuration of a regular topic. The broker ` +
            `added the settings that this topic requires: ${settings}`,
        )
      else
        note(
          'warn',
          `The internal topic ${name} is missing required settings, and the broker could ` +
            `not add them. Set ${settings} on this topic`,
        )
    })
  }
}
