// Lists the scenarios for the clusters without an authorizer, roughly in API key order. Adding a
// module to the list runs every scenario that it exports.
import type { Scenario } from '../trial.ts'
import * as produce from './00-produce.ts'
import * as fetch from './01-fetch.ts'
import * as listOffsets from './02-list-offsets.ts'
import * as metadata from './03-metadata.ts'
import * as offsets from './08-offsets.ts'
import * as groups from './11-groups.ts'
import * as apiVersions from './18-api-versions.ts'
import * as createTopics from './19-create-topics.ts'
import * as topics from './20-delete-topics.ts'
import * as retention from './21-retention.ts'
import * as transactions from './24-transactions.ts'
import * as oneBroker from './30-one-broker.ts'
import * as configs from './32-configs.ts'
import * as topicSettings from './33-topic-settings.ts'
import { cordonedBroker, defaultThrottles, rootLogger } from './44-broker-settings.ts'
import * as quotas from './49-quotas.ts'
import * as features from './57-update-features.ts'
import * as cluster from './60-cluster.ts'
import * as consumerGroups from './68-consumer-groups.ts'
import * as streamsGroups from './88-streams-groups.ts'
import * as shareGroups from './76-share-groups.ts'
import * as shares from './78-share-fetch.ts'
import * as mismatches from './90-mismatches.ts'

export const scenarios: readonly Scenario[] = [
  produce,
  fetch,
  listOffsets,
  metadata,
  offsets,
  groups,
  apiVersions,
  createTopics,
  topics,
  retention,
  transactions,
  oneBroker,
  configs,
  topicSettings,
  { rootLogger, defaultThrottles, cordonedBroker },
  quotas,
  features,
  cluster,
  consumerGroups,
  shareGroups,
  shares,
  streamsGroups,
  mismatches,
].flatMap((module) => Object.values<Scenario>(module))
