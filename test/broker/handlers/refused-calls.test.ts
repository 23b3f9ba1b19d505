// Every version of every request to the controller can be refused as a whole.
import { expect, test } from 'vitest'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import { AlterConfigs } from '../../../protocol/api/33-alter-configs.ts'
import { CreatePartitions } from '../../../protocol/api/37-create-partitions.ts'
import { ElectLeaders } from '../../../protocol/api/43-elect-leaders.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import { AlterPartitionReassignments } from '../../../protocol/api/45-alter-partition-reassignments.ts'
import { ListPartitionReassignments } from '../../../protocol/api/46-list-partition-reassignments.ts'
import { AlterClientQuotas } from '../../../protocol/api/49-alter-client-quotas.ts'
import { AlterUserScramCredentials } from '../../../protocol/api/51-alter-user-scram-credentials.ts'
import { UpdateFeatures } from '../../../protocol/api/57-update-features.ts'
import { UnregisterBroker } from '../../../protocol/api/64-unregister-broker.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Api } from '../../../protocol/schema/message.ts'
import { decode, encode } from '../../../protocol/schema/codec.ts'
import { refusedReply, TIMED_OUT } from '../../../src/broker/handlers/refused-calls.ts'

const resources = [{ resourceType: 2, resourceName: 't', configs: [] }]
const scram = { deletions: [{ name: 'ann', mechanism: 1 }], upsertions: [] }

test.each([
  ['createTopics', CreateTopics, { topics: [{ name: 't' }] }],
  ['deleteTopics', DeleteTopics, { topics: [{ name: 't' }], topicNames: [] }],
  ['alterConfigs', AlterConfigs, { resources }],
  ['incrementalAlterConfigs', IncrementalAlterConfigs, { resources }],
  ['createPartitions', CreatePartitions, { topics: [{ name: 't', count: 2 }] }],
  ['electLeaders', ElectLeaders, { topicPartitions: [{ topic: 't', partitions: [0] }] }],
  ['alterPartitionReassignments', AlterPartitionReassignments, { topics: [] }],
  ['listPartitionReassignments', ListPartitionReassignments, {}],
  ['alterClientQuotas', AlterClientQuotas, { entries: [{ entity: [], ops: [] }] }],
  ['alterUserScramCredentials', AlterUserScramCredentials, scram],
  ['updateFeatures', UpdateFeatures, { featureUpdates: [{ feature: 'f', maxVersionLevel: 1 }] }],
  ['unregisterBroker', UnregisterBroker, { brokerId: 1 }],
])('%s', (kind, { response }: Api, request) => {
  for (let version = response.versions.min; version <= response.versions.max; version++) {
    const reply = refusedReply(kind as never, request as never, TIMED_OUT, version)
    const found = decode(response, version, encode(response, version, reply as never))
    expect(JSON.stringify(found)).toContain(`"errorCode":${errors.REQUEST_TIMED_OUT}`)
  }
})
