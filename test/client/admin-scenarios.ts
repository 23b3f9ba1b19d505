// One call of each operation of src/client/admin/, for admin-faults.test.ts.
import { randomOf } from '../../base/random.ts'
import { ZERO_UUID } from '../../base/uuid.ts'
import { EARLIEST, LATEST, RESOURCE_TOPIC } from '../../protocol/codes.ts'
import { Codecs } from '../../protocol/records/index.ts'
import * as acls from '../../src/client/admin/acls.ts'
import * as cluster from '../../src/client/admin/cluster.ts'
import * as configs from '../../src/client/admin/configs.ts'
import * as tokens from '../../src/client/admin/delegation-tokens.ts'
import * as records from '../../src/client/admin/delete-all-records.ts'
import * as described from '../../src/client/admin/describe-groups.ts'
import * as features from '../../src/client/admin/features.ts'
import { removeMember } from '../../src/client/admin/group-members.ts'
import * as offsets from '../../src/client/admin/group-offsets.ts'
import * as groups from '../../src/client/admin/groups.ts'
import { groupProgress, logBounds } from '../../src/client/admin/lag.ts'
import * as logDirs from '../../src/client/admin/log-dirs.ts'
import { logEndOffsets } from '../../src/client/admin/log-end-offsets.ts'
import * as partitions from '../../src/client/admin/partitions.ts'
import { fetchPositions, groupPositions } from '../../src/client/admin/positions.ts'
import * as quorum from '../../src/client/admin/quorum.ts'
import * as quotas from '../../src/client/admin/quotas.ts'
import { countReadable } from '../../src/client/admin/readable-records.ts'
import { timestampRetentionMs } from '../../src/client/admin/retention.ts'
import { fetchMetadata } from '../../src/client/admin/retries.ts'
import * as share from '../../src/client/admin/share-offsets.ts'
import { targetOffsets } from '../../src/client/admin/target-offsets.ts'
import { allOffsets, topicOffsets } from '../../src/client/admin/topic-offsets.ts'
import { TopicRequests } from '../../src/client/admin/topic-requests.ts'
import * as topics from '../../src/client/admin/topics.ts'
import * as transactions from '../../src/client/admin/transactions.ts'
import * as users from '../../src/client/admin/users.ts'
import { type Client, Coordinator, produce, type TopicMetadata } from '../../src/client/index.ts'
import { batchOf } from '../../src/simulation/clients/batches.ts'

export interface Scenario {
  /** `topic` describes the topic `t`. */
  readonly run: (client: Client, topic: TopicMetadata) => Promise<unknown>
  /** Makes the operation possible again. It runs before each call, without faults. */
  readonly prepare?: (client: Client) => Promise<unknown>
  /** Reads the effect of a write, without faults. */
  readonly effect?: (client: Client) => Promise<unknown>
  /** Whether the broker must not execute the operation's last request twice. */
  readonly isOnce?: boolean
  /** The result that means "unknown", if the operation neither rejects nor has an error code. */
  readonly unknown?: unknown
}

const FIRST = { topic: 't', partition: 0 }
const GROUP = { group: 'g', type: 'classic', node: 1 } as const
const SHARE_GROUP = { group: 's', type: 'share', node: 1 } as const
const NO_MEMBER = { memberId: '', generationId: -1 }
const HMAC = new Uint8Array(8)
const USER = { user: 'u', mechanism: 'SCRAM-SHA-256' } as const
const ENTITY = [{ entityType: 'client-id', entityName: 'other' }]
const CHANGES = [{ name: 'retention.bytes', value: '1000000' }]
const ACL = {
  resourceType: 2,
  resourceName: 'other',
  patternType: 3,
  principal: 'User:u',
  host: '*',
  operation: 3,
  permissionType: 3,
}
const random = randomOf(1, 'salts')

const at = (offset: number) => new Map([['t', new Map([[0, offset]])]])
const withCoordinator = (client: Client, groupId: string) => {
  return { groupId, coordinator: new Coordinator(client, 'group', groupId) }
}
const write = (client: Client, topic: string) =>
  produce(client, topic, [{ key: null, value: Buffer.from('a'), partition: 0 }])
let producerId = 1_000_000
const batchOfNewProducer = () =>
  batchOf(['a'], { producerId: producerId++, producerEpoch: 0, baseSequence: 0 })
const createAcl = (client: Client) => acls.createAcls(client, [ACL])
const setQuota = (client: Client) =>
  quotas.alterClientQuotas(client, [{ entity: ENTITY, values: [['producer_byte_rate', 1e6]] }])
const setPassword = (client: Client) =>
  users.setPasswords(client, random, USER.mechanism, [['u', 'secret']])
const partitionCount = async (client: Client) =>
  (await client.metadata(['w'])).topics[0]!.partitions.length
const deleteTopic = (client: Client) => topics.removeTopics(client, ['w'])
const createTopic = (client: Client) => topics.ensureTopics(client, [{ name: 'w' }])
const recreateTopic = (client: Client) => deleteTopic(client).then(() => createTopic(client))

const ofConfig = {
  prepare: (client: Client) =>
    configs.alterTopicConfigs(client, 'd', [{ name: 'retention.bytes', value: null }]),
  effect: (client: Client) => configs.describeTopicConfigs(client, ['d'], ['retention.bytes']),
}
const ofOffsets = {
  prepare: (client: Client) => offsets.commitOffsets(client, 'w', at(0)),
  effect: (client: Client) => offsets.committedOffsets(client, 'w'),
}
const ofShareOffsets = {
  prepare: (client: Client) => share.alterShareGroupOffsets(client, 'ws', at(0)),
  effect: (client: Client) => groupPositions(client, { group: 'ws', type: 'share' }),
}
const ofRecords = {
  prepare: (client: Client) => write(client, 'd'),
  effect: async (client: Client) => {
    const { starts, ends } = await logBounds(client, [await client.topic('d')])
    return ends.get('d')!.get(0)! - starts.get('d')!.get(0)!
  },
}

/** Creates everything that the scenarios read. */
export async function populate(client: Client): Promise<void> {
  await topics.ensureTopics(client, [{ name: 't', numPartitions: 2 }, { name: 'd' }])
  for (let count = 0; count < 3; count++) await write(client, 't')
  await offsets.commitOffsets(client, 'g', at(1))
  await share.alterShareGroupOffsets(client, 's', at(1))
  await transactions.fenceProducer(client, 'x', 10_000)
  await Promise.all([createAcl(client), setQuota(client), setPassword(client)])
}

export const READS: Readonly<Record<string, Scenario>> = {
  allOffsets: { run: (client, topic) => allOffsets(client, [topic], LATEST) },
  committedOffsets: { run: (client) => offsets.committedOffsets(client, 'g') },
  committedOffsetsAndMetadata: {
    run: (client) => offsets.committedOffsetsAndMetadata(client, 'g'),
  },
  countReadable: {
    run: (client, topic) =>
      countReadable(client, topic, [{ partition: 0, from: 1, end: 3, readsAborted: false }], {
        codecs: new Codecs(),
        fetchBytes: 10_000,
        isEnough: () => false,
      }),
  },
  describeAcls: { run: (client) => acls.describeAcls(client) },
  describeClientQuotas: { run: (client) => quotas.describeClientQuotas(client, []) },
  describeCluster: { run: (client) => cluster.describeCluster(client, { to: 1 }) },
  describeConfigs: { run: (client) => configs.describeConfigs(client, RESOURCE_TOPIC, ['t']) },
  describeConsumerGroup: { run: (client) => described.describeConsumerGroup(client, 'g') },
  describeEachGroup: { run: (client) => described.describeEachGroup(client, [GROUP, SHARE_GROUP]) },
  describeFeatures: { run: async (client) => (await features.describeFeatures(client)).levels },
  describeForReset: {
    run: (client) => offsets.describeForReset(client, 'g', () => Promise.resolve('Stable')),
  },
  describeGroup: { run: (client) => described.describeGroup(client, 'g') },
  describeGroups: { run: (client) => described.describeGroups(client, 'classic', ['g'], 1) },
  describeLogDirs: { run: (client, topic) => logDirs.describeLogDirs(client, 1, [topic]) },
  describePartitions: { run: (client) => partitions.describePartitions(client, ['t']) },
  describeQuorum: {
    run: async (client) => {
      const { errorCode, state } = await quorum.describeQuorum(client)
      return { errorCode, leader: state?.leaderId }
    },
  },
  describeShareGroupOffsets: { run: (client) => share.describeShareGroupOffsets(client, 's') },
  describeStreamsGroup: { run: (client) => described.describeStreamsGroup(client, 'missing') },
  describeTokens: { run: (client) => tokens.describeTokens(client, []) },
  describeTopicConfigs: { run: (client) => configs.describeTopicConfigs(client, ['t']) },
  describeTransaction: { run: (client) => transactions.describeTransaction(client, 'x') },
  describeTypedGroup: { run: (client) => described.describeTypedGroup(client, SHARE_GROUP) },
  describeUsers: { run: (client) => users.describeUsers(client, 'u') },
  fetchMetadata: { run: (client) => fetchMetadata(client, ['t']) },
  fetchOffsets: { run: (client) => offsets.fetchOffsets(client, 1, ['g']) },
  fetchPositions: { run: (client) => fetchPositions(client, [GROUP, SHARE_GROUP]) },
  fetchStableOffsets: {
    run: (client) =>
      offsets.fetchStableOffsets(client, withCoordinator(client, 'g'), new Map([['t', [0]]])),
  },
  findGroup: { run: (client) => groups.findGroup(client, 'g') },
  groupFinder: { run: (client) => groups.groupFinder(client)('g') },
  groupPositions: { run: (client) => groupPositions(client, SHARE_GROUP) },
  groupProgress: {
    run: async (client) =>
      (await groupProgress(client, GROUP, [])).map(({ position, end, isDeleted }) => [
        position?.offset,
        end,
        isDeleted,
      ]),
    unknown: [[1, undefined, false]],
  },
  listConfigResources: { run: (client) => configs.listConfigResources(client, RESOURCE_TOPIC) },
  listGroups: { run: (client) => groups.listGroups(client) },
  listReassignments: { run: (client) => partitions.listReassignments(client) },
  listShareGroupOffsets: { run: (client) => share.listShareGroupOffsets(client, ['s'], 1) },
  listTransactions: { run: (client) => transactions.listTransactions(client, 'all') },
  logBounds: {
    run: async (client, topic) =>
      Object.values(await logBounds(client, [topic])).map((one: offsets.GroupOffsets) =>
        one.get('t')?.get(0),
      ),
    unknown: [undefined, undefined],
  },
  logEndOffsets: { run: (client) => logEndOffsets(client, 't', [0]) },
  peekMetadata: { run: (client) => cluster.peekMetadata(client, ['t']) },
  replicasOn: { run: (client, topic) => logDirs.replicasOn(client, 1, [topic]) },
  targetOffsets: {
    run: (client) =>
      targetOffsets(new TopicRequests(client), 't', [0], {
        target: { to: 'earliest' },
        committed: new Map(),
      }),
  },
  timestampRetentionMs: { run: (client) => timestampRetentionMs(client, 't') },
  topicOffsets: {
    run: async (client, topic) => [
      ...((await topicOffsets(client, [topic], EARLIEST)).get('t') ?? []),
    ],
    unknown: [],
  },
  TopicRequests: {
    run: async (client) => {
      const requests = new TopicRequests(client)
      return [
        await requests.brokerCount(),
        await requests.offsets('t', LATEST),
        await requests.describeConfigs('t'),
      ]
    },
  },
  'TopicRequests.scan': {
    run: async (client, metadata) => {
      const seen: number[] = []
      await new TopicRequests(client).scan({ ...FIRST, metadata, start: 0, end: 3 }, (found) => {
        for (const { offset } of found) seen.push(offset)
        return true
      })
      return seen
    },
  },
  transactionStarts: {
    run: (client) => transactions.transactionStarts(client, [{ topic: 't', partitions: [0] }]),
    unknown: new Map(),
  },
}

export const WRITES: Readonly<Record<string, Scenario>> = {
  abortTransaction: {
    run: (client) =>
      transactions
        .abortTransaction(client, {
          transactionalId: 'w',
          transactionTimeoutMs: 10_000,
        } as transactions.DescribedTransaction)
        .then((errorCode) => ({ errorCode })),
    // A second one would fence the producer that has replaced the aborted one.
    isOnce: true,
  },
  addRaftVoter: {
    run: (client) =>
      quorum.addRaftVoter(client, {
        voterId: 9,
        voterDirectoryId: ZERO_UUID,
        listeners: [],
        timeoutMs: 1000,
      }),
    isOnce: true,
  },
  alterClientQuotas: {
    prepare: quotas.removeClientQuotas,
    run: setQuota,
    effect: (client) => quotas.describeClientQuotas(client, []),
  },
  alterConfigs: {
    ...ofConfig,
    run: (client) => configs.alterConfigs(client, [RESOURCE_TOPIC, 'd'], CHANGES),
  },
  alterCredentials: {
    prepare: setPassword,
    run: (client) => users.alterCredentials(client, random, [{ ...USER, password: null }]),
    effect: users.describeUsers,
    isOnce: true,
  },
  alterReassignments: {
    run: (client) => partitions.alterReassignments(client, [{ ...FIRST, replicas: [1] }]),
  },
  alterResources: {
    ...ofConfig,
    run: (client) =>
      configs.alterResources(client, RESOURCE_TOPIC, [{ name: 'd', changes: CHANGES }]),
  },
  alterShareGroupOffsets: {
    ...ofShareOffsets,
    run: (client) => share.alterShareGroupOffsets(client, 'ws', at(2)),
  },
  alterTopicConfigs: {
    ...ofConfig,
    run: (client) => configs.alterTopicConfigs(client, 'd', CHANGES),
  },
  commitOffsets: { ...ofOffsets, run: (client) => offsets.commitOffsets(client, 'w', at(2)) },
  commitOffsetsAndMetadata: {
    ...ofOffsets,
    run: (client) =>
      offsets.commitOffsetsAndMetadata(
        client,
        withCoordinator(client, 'w'),
        new Map([['t', new Map([[0, { offset: 2, leaderEpoch: 0 }]])]]),
        NO_MEMBER,
      ),
  },
  createAcls: {
    prepare: (client) => acls.deleteAcls(client, [ACL]),
    run: createAcl,
    effect: acls.describeAcls,
  },
  createToken: { run: (client) => tokens.createToken(client, undefined, [], -1), isOnce: true },
  createTopics: {
    prepare: deleteTopic,
    run: async (client) =>
      (await topics.createTopics(client, [{ name: 'w' }])).map((one) => ({ ...one, topicId: '' })),
    effect: partitionCount,
    isOnce: true,
  },
  deleteAcls: {
    prepare: createAcl,
    run: (client) => acls.deleteAcls(client, [ACL]),
    effect: acls.describeAcls,
    isOnce: true,
  },
  deleteAllRecords: { ...ofRecords, run: (client) => records.deleteAllRecords(client, 'd') },
  deleteGroup: {
    ...ofOffsets,
    run: async (client) => ({ errorCode: (await groups.deleteGroup(client, 'w')).errorCode }),
  },
  deleteGroupOffsets: {
    ...ofOffsets,
    run: (client) => offsets.deleteGroupOffsets(client, 'w', [FIRST]),
  },
  deleteRecordsAt: {
    ...ofRecords,
    run: async (client) =>
      (await records.deleteRecordsAt(client, 1, [{ topic: 'd', partition: 0, offset: -1 }])).map(
        ({ errorCode }) => ({ errorCode }),
      ),
  },
  deleteShareGroupOffsets: {
    ...ofShareOffsets,
    run: (client) =>
      share
        .deleteShareGroupOffsets(client, 'ws', ['t'])
        .then((all) => [all, ...all.responses].map(({ errorCode }) => ({ errorCode }))),
  },
  deleteTopics: {
    prepare: createTopic,
    run: async (client) =>
      (await topics.deleteTopics(client, ['w'])).map((one) => ({ ...one, topicId: '' })),
    effect: partitionCount,
    isOnce: true,
  },
  electLeaders: { run: (client) => partitions.electLeaders(client, 'preferred', [FIRST]) },
  emptyTopics: {
    ...ofRecords,
    run: (client, topic) =>
      records.emptyTopics(client, [
        {
          ...topic,
          name: 'd',
          partitions: topic.partitions.filter((one) => one.partitionIndex === 0),
        },
      ]),
  },
  ensureTopics: {
    prepare: deleteTopic,
    run: (client) => createTopic(client).then(() => undefined),
    effect: partitionCount,
  },
  expireToken: { run: (client) => tokens.expireToken(client, HMAC, -1), isOnce: true },
  fenceProducer: { run: (client) => transactions.fenceProducer(client, 'w', 10_000) },
  increasePartitions: {
    prepare: recreateTopic,
    run: (client) => topics.increasePartitions(client, ['w'], 2),
    effect: partitionCount,
    isOnce: true,
  },
  moveReplica: {
    run: async (client) => ({ errorCode: await logDirs.moveReplica(client, 1, FIRST, '/data') }),
  },
  removeClientQuotas: {
    prepare: setQuota,
    run: quotas.removeClientQuotas,
    effect: (client) => quotas.describeClientQuotas(client, []),
  },
  removeMember: {
    run: (client) => removeMember(client, 1, { groupId: 'g', type: 'classic', memberId: 'm' }),
  },
  removeRaftVoter: { run: (client) => quorum.removeRaftVoter(client, 9, ZERO_UUID), isOnce: true },
  removeTopics: { prepare: createTopic, run: deleteTopic, effect: partitionCount, isOnce: true },
  renewToken: { run: (client) => tokens.renewToken(client, HMAC, -1) },
  setPasswords: {
    prepare: (client) => users.alterCredentials(client, random, [{ ...USER, password: null }]),
    run: setPassword,
    effect: users.describeUsers,
  },
  'TopicRequests.alterConfigs': {
    ...ofConfig,
    run: (client) => new TopicRequests(client).alterConfigs('d', CHANGES),
  },
  'TopicRequests.create': {
    prepare: deleteTopic,
    run: async (client) => ({
      ...(await new TopicRequests(client).create({ name: 'w' })),
      topicId: '',
    }),
    effect: partitionCount,
    isOnce: true,
  },
  'TopicRequests.produce': {
    prepare: (client) => records.deleteAllRecords(client, 'd'),
    run: (client) =>
      new TopicRequests(client).produce({ topic: 'd', partition: 0 }, batchOfNewProducer()),
    effect: ofRecords.effect,
  },
  unregisterBroker: { run: (client) => cluster.unregisterBroker(client, 9), isOnce: true },
  updateFeatures: { run: (client) => features.updateFeatures(client, [['group.version', 1]]) },
}

/** The exports that send no request, or only the requests that their caller passes or repeats. */
export const BUILDING_BLOCKS = `configsOf deleteAtCoordinator DescribeGroupError finishAll
  firstFailure flatPartitions groupTypeOf
  mapInBatches merging namedAcl offsetLag offsetsFromLeaders offsetsIn partitionSizes
  persist requireWhole retainedLag sendAdmin sendForGroups sendForPartitions sendListOffsets
  sendOffsetLookup sendToAllNodes sendToController shiftWarning toController topicBatches topicError
  totalLag unknownOffsetError`.split(/\s+/)
