// Starts Apache Kafka 3.9.2, and records in removed-3.9.2.json how it responds to each request
// version that 4.0 removed. Run it with `npx tsx`.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { buildBatch } from '../../../../protocol/records/index.ts'
import { codecs } from '../../../support/batches.ts'
import { newTopic, produceDraft } from '../../../support/requests.ts'
import { encodeRequest, type Message } from '../../kafka-responses/codec.ts'
import { RawClient } from '../../kafka-responses/raw-client.ts'
import { startApache } from '../apache.ts'

type Step = readonly [api: string, version: number, request: Message]

const config = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
  'offsets.topic.num.partitions': '1',
}
/** The size of a request header without a client ID. */
const HEADER_BYTES = 10
const ACL = { resourceType: 2, principal: 'User:a', host: '*', operation: 3, permissionType: 3 }
const ANY_ACL = {
  resourceTypeFilter: 1,
  resourceNameFilter: null,
  principalFilter: null,
  hostFilter: null,
  operation: 1,
  permissionType: 1,
}
const timeoutMs = 30_000
const hmac = Buffer.alloc(4)
const create = (version: number, name: string, more = {}): Step => [
  'CreateTopics',
  version,
  {
    topics: [newTopic(name, 2, { 'segment.ms': '1000', 'retention.ms': '-1' })],
    timeoutMs,
    ...more,
  },
]
/** Batches that are more than segment.ms apart start separate segments. */
const produce = (timestamp: number): Step => {
  const record = { timestamp, key: null, value: null }
  return ['Produce', 3, produceDraft('t', buildBatch([record, record], {}, codecs), { acks: -1 })]
}
const list = (name: string, partitionIndex: number, ...pairs: number[][]): Step => {
  const partitions = pairs.map(([timestamp, maxNumOffsets]) => ({
    partitionIndex,
    timestamp,
    maxNumOffsets,
  }))
  return ['ListOffsets', 0, { replicaId: -1, topics: [{ name, partitions }] }]
}
const TIMES = [
  [-1, 1],
  [-1, 9],
  [-2, 9],
  [-3, 1],
  [5, 9],
  [2 ** 50, 9],
  [-1, 0],
  [-1, -1],
]
const commit = (version: number, indexes: number[], more = {}): Step => {
  const partitions = indexes.map((partitionIndex) => ({
    partitionIndex,
    committedOffset: 3,
    committedMetadata: 'm',
    commitTimestamp: 2 ** 42,
  }))
  return ['OffsetCommit', version, { groupId: 'g', topics: [{ name: 't', partitions }], ...more }]
}
const committed = { groupId: 'g', topics: [{ name: 't', partitionIndexes: [0] }] }
const epochs = {
  topics: [{ topic: 't', partitions: [0, 7].map((partition) => ({ partition, leaderEpoch: 0 })) }],
}
const configsOf = (resourceName: string, key: string) => ({
  resourceType: 2,
  resourceName,
  configurationKeys: [key],
})

const STEPS: readonly Step[] = [
  create(0, 't'),
  create(0, 't'),
  create(0, 'in valid'),
  create(1, 'u', { validateOnly: true }),
  create(1, 'u'),
  create(1, 'u'),
  produce(1000),
  produce(5000),
  list('t', 0, ...TIMES),
  list('t', 1, ...TIMES),
  list('t', 7, [-1, 1]),
  list('missing', 0, [-1, 1]),
  [
    'DeleteRecords',
    0,
    { topics: [{ name: 't', partitions: [{ partitionIndex: 0, offset: 1 }] }], timeoutMs },
  ],
  list('t', 0, ...TIMES),
  ['FindCoordinator', 0, { key: 'g' }],
  commit(0, [0, 7]),
  commit(0, [7]),
  commit(1, [0, 7]),
  commit(1, [0], { generationIdOrMemberEpoch: 4, memberId: 'm' }),
  ['OffsetFetch', 0, committed],
  ['OffsetFetch', 1, committed],
  ['OffsetForLeaderEpoch', 0, epochs],
  ['OffsetForLeaderEpoch', 1, epochs],
  [
    'WriteTxnMarkers',
    0,
    { markers: [{ producerId: 5, topics: [{ name: 'u', partitionIndexes: [0] }] }] },
  ],
  ['CreateAcls', 0, { creations: [{ ...ACL, resourceName: 'literal' }] }],
  ['CreateAcls', 1, { creations: [{ ...ACL, resourceName: 'prefix', resourcePatternType: 4 }] }],
  ['DescribeAcls', 0, ANY_ACL],
  ['DeleteAcls', 0, { filters: [ANY_ACL] }],
  ['DescribeAcls', 1, { ...ANY_ACL, patternTypeFilter: 1 }],
  [
    'DescribeConfigs',
    0,
    {
      resources: [
        configsOf('t', 'retention.ms'),
        configsOf('u', 'cleanup.policy'),
        configsOf('missing', 'retention.ms'),
      ],
    },
  ],
  [
    'AlterReplicaLogDirs',
    0,
    { dirs: [{ path: '/missing', topics: [{ name: 't', partitions: [0] }] }] },
  ],
  ['DescribeLogDirs', 0, { topics: [{ topic: 't', partitions: [0] }] }],
  ['CreateDelegationToken', 0, {}],
  ['RenewDelegationToken', 0, { hmac }],
  ['ExpireDelegationToken', 0, { hmac }],
  ['DescribeDelegationToken', 0, { owners: null }],
  ['DeleteTopics', 0, { topicNames: ['u'], timeoutMs }],
  ['DeleteTopics', 0, { topicNames: ['u'], timeoutMs }],
]

const apache = await startApache({ version: '3.9.2', config })
const exchanges: object[] = []
try {
  const client = await RawClient.open(apache.bootstrap)
  for (const [api, version, message] of STEPS) {
    const outcome = await client.call(api, version, message, { timeoutMs })
    assert(outcome.kind === 'reply', `${api} v${version}: ${JSON.stringify(outcome)}`)
    const sent = encodeRequest(api, version, message, { correlationId: 0, clientId: null })
    const [request, response] = [
      sent.toString('hex', HEADER_BYTES),
      outcome.bytes.toString('hex', 4),
    ]
    exchanges.push({ api, version, request, response })
    // The broker applies these changes after it has responded.
    if (/^(Create|Delete|Find)/.test(api)) await setTimeout(2000)
  }
  client.close()
} finally {
  await apache.stop()
}
const file = new URL('removed-3.9.2.json', import.meta.url)
writeFileSync(file, `${JSON.stringify({ config, exchanges }, null, 2)}\n`)
