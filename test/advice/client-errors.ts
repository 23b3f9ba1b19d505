// The causes of client errors, and the remedies that Samsa prints for them.
import { ZERO_UUID } from '../../base/uuid.ts'
import * as api from '../../protocol/api/index.ts'
import { RESOURCE_TYPES, type ResourceType } from '../../src/broker/controller/authorizer.ts'
import { oauthBearerToken } from '../../src/security/oauthbearer.ts'
import { WITH_ACLS } from '../support/acl-harness.ts'
import { batchOf } from '../support/batches.ts'
import { createTopic, fetchDraft, produceDraft } from '../support/requests.ts'
import type { Application, GroupType, Settings } from './application.ts'

type Step = (app: Application) => unknown
/** New settings for the application, an action, or code that replaces the row's `run`. */
export type Remedy = Settings | ((app: Application, printed: string) => unknown) | { run: Step }

export interface Row {
  /** The key in `allAdvice()`. */
  advice: string
  when?: string
  broker?: string[]
  settings?: Settings
  prepare?: Step
  run: Step
  /** Each key is a quote from the printed text. */
  remedies: Record<string, Remedy>
}

const produce: Step = (app) => app.produce()
const create: Step = (app) => app.create()
const commit: Step = (app) => app.commit()
const join =
  (type?: GroupType): Step =>
  (app) =>
    app.join(type)
const other =
  (type: GroupType, settings?: Settings): Step =>
  (app) =>
    app.startOther(type, settings)
const stopOther: Step = (app) => app.stopOther()
const restart =
  (...set: string[]): Step =>
  (app) =>
    app.restartBroker(...set)
const topicKey =
  (key: string, value: string | number): Step =>
  (app) =>
    app.configureTopic(key, value)
const send =
  (to, version: number, draft: object): Step =>
  (app) =>
    app.send(to, version, { ...draft, ...app.settings.fields })
const deleteGroup = send(api.DeleteGroups, 2, { groupsNames: ['app'] })
const transact: Step = (app) => app.startProducer().run('orders', ['a'], true)
/** Takes the value of a setting from the printed text. */
const printed =
  (name: keyof Settings, pattern: RegExp): Remedy =>
  (app, text) => {
    const [, value] = pattern.exec(text)
    Object.assign(app.settings, { [name]: value })
  }

const SASL = WITH_ACLS.slice(0, 4)
const ALICE = { port: 9094, mechanism: 'PLAIN' }
const SMALL = { bytes: 10 }
const NO_FIELDS = { fields: {} }
const TOKENS = 'delegation.token.secret.key=test'
const TOKEN = {
  ownerPrincipalType: null,
  ownerPrincipalName: null,
  renewers: [],
  maxLifetimeMs: 5000,
}
const [DENY, ALLOW] = [2, 3]
const UNSECURED_TOKENS =
  'listener.name.clients.oauthbearer.sasl.jaas.config=' +
  'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;'

function sendToken(lifetimeSeconds: number): Step {
  return (app) => {
    const claims = { sub: 'alice', exp: app.harness.clock.now() / 1000 + lifetimeSeconds }
    const parts = [{ alg: 'none' }, claims].map((part) => Buffer.from(JSON.stringify(part)))
    const token = `${parts.map((part) => part.toString('base64url')).join('.')}.`
    app.send(api.SaslHandshake, 1, { mechanism: 'OAUTHBEARER' })
    const { authBytes } = app.send(api.SaslAuthenticate, 2, { authBytes: oauthBearerToken(token) })
    // A client acknowledges the broker's error with one byte.
    if (authBytes.length > 0) app.send(api.SaslAuthenticate, 2, { authBytes: Buffer.of(1) })
    else app.produce()
  }
}

function acl(type: ResourceType, resourceName: string, permissionType = ALLOW): Step {
  const entry = { principal: 'User:alice', host: '*', operation: 2, permissionType }
  const creations = [{ resourceType: RESOURCE_TYPES[type], resourceName, ...entry }]
  return (app) => app.admin.sendRequest(api.CreateAcls, 3, { creations })
}

const ANY_ACL = {
  resourceTypeFilter: 1,
  resourceNameFilter: null,
  patternTypeFilter: 1,
  principalFilter: null,
  hostFilter: null,
  operation: 1,
  permissionType: 1,
}

const CONNECTIONS: Row[] = [
  {
    advice: 'unexpected-tls',
    run: (app) => app.link.bytes(Buffer.from('160301020001', 'hex')),
    remedies: { 'security.protocol to PLAINTEXT': { run: produce } },
  },
  {
    advice: 'missing-sasl',
    broker: SASL,
    settings: { port: 9094 },
    run: produce,
    remedies: { 'from PLAINTEXT to SASL_PLAINTEXT': ALICE },
  },
  {
    advice: 'unsupported-version',
    run: (app) => app.link.sendAny(api.Fetch.key, 0, new Uint8Array(20)),
    remedies: {
      'use a recent client library': { run: send(api.Fetch, 12, fetchDraft('orders')) },
      // Fetch 10 is the newest version of Apache Kafka 2.1.
      'kafka_version = "2.1.0"': { run: send(api.Fetch, 10, fetchDraft('orders')) },
    },
  },
  {
    advice: 'connection-limit',
    broker: ['max.connections.per.ip=1'],
    run: produce,
    remedies: {
      'Close unused connections': (app) => app.admin.close(),
      'max.connections.per.ip limit': restart('max.connections.per.ip=9'),
    },
  },
  {
    advice: 'request-size',
    broker: ['socket.request.max.bytes=5000'],
    settings: { bytes: 9000 },
    run: produce,
    remedies: {
      'Raise socket.request.max.bytes': restart('socket.request.max.bytes=20000'),
      'send smaller batches': SMALL,
    },
  },
  {
    advice: 'authentication',
    broker: SASL,
    settings: { port: 9094 },
    run: (app) => app.pass(70_000),
    remedies: { 'sasl.mechanism, and its password': ALICE },
  },
  {
    advice: 'SaslHandshake ILLEGAL_SASL_STATE',
    broker: SASL,
    settings: { mechanism: 'PLAIN' },
    run: produce,
    remedies: {
      'from SASL_PLAINTEXT to PLAINTEXT': { mechanism: '' },
      'connect to a SASL port': ALICE,
    },
  },
  {
    advice: 'ILLEGAL_SASL_STATE',
    broker: SASL,
    settings: { mechanism: 'PLAIN' },
    run: produce,
    remedies: { 'Check its security.protocol': { mechanism: '' } },
  },
  {
    advice: 'UNSUPPORTED_SASL_MECHANISM',
    broker: SASL,
    settings: { ...ALICE, mechanism: 'GSSAPI' },
    run: produce,
    remedies: { 'Set sasl.mechanism': printed('mechanism', /accepts (\w+)/) },
  },
  {
    advice: 'SASL_AUTHENTICATION_FAILED',
    broker: SASL,
    settings: { ...ALICE, password: 'wrong' },
    run: produce,
    remedies: { 'password is incorrect': { password: 'alice' } },
  },
  {
    advice: 'oauth-token',
    broker: [...SASL.slice(0, 2), 'sasl.enabled.mechanisms=OAUTHBEARER', UNSECURED_TOKENS],
    settings: { port: 9094 },
    run: sendToken(-60),
    remedies: { 'a valid token': { run: sendToken(60) } },
  },
]

const PERMISSIONS: Row[] = [
  ...(
    [
      ['TOPIC', produce, acl('TOPIC', 'orders')],
      ['GROUP', join(), acl('GROUP', 'app')],
      ['CLUSTER', send(api.DescribeAcls, 3, ANY_ACL), acl('CLUSTER', 'kafka-cluster')],
      ['TRANSACTIONAL_ID', (app) => app.startProducer(), acl('TRANSACTIONAL_ID', 'txn')],
      [
        'DELEGATION_TOKEN',
        send(api.CreateDelegationToken, 3, {
          ...TOKEN,
          ownerPrincipalType: 'User',
          ownerPrincipalName: 'bob',
        }),
        acl('USER', 'User:bob'),
      ],
    ] as const
  ).map(([type, run, allow]) => ({
    advice: `${type}_AUTHORIZATION_FAILED`,
    broker: [...WITH_ACLS, TOKENS],
    settings: ALICE,
    run,
    remedies: { 'Add one': allow },
  })),
  {
    advice: 'TOPIC_AUTHORIZATION_FAILED',
    when: 'an ACL denies it',
    broker: WITH_ACLS,
    settings: ALICE,
    prepare: (app) => [ALLOW, DENY].map((type) => acl('TOPIC', 'orders', type)(app)),
    run: produce,
    remedies: {
      'If a DENY ACL matches, remove': (app) =>
        app.admin.sendRequest(api.DeleteAcls, 3, {
          filters: [{ ...ANY_ACL, permissionType: DENY }],
        }),
    },
  },
  {
    advice: 'SECURITY_DISABLED',
    run: send(api.DescribeAcls, 3, ANY_ACL),
    remedies: {
      'in super.users': (app, text) =>
        app.restartBroker(
          /authorizer[\w.]+=[\w.]+/.exec(text)[0],
          `super.users=${/User:\w+/.exec(text)[0]}`,
        ),
    },
  },
  {
    advice: 'DELEGATION_TOKEN_EXPIRED',
    broker: [...SASL, TOKENS],
    settings: ALICE,
    run(app) {
      const { hmac } = app.send(api.CreateDelegationToken, 3, TOKEN)
      app.pass(app.settings.workMs)
      app.send(api.RenewDelegationToken, 2, { hmac, renewPeriodMs: 1000 })
    },
    remedies: { 'Request a new delegation token': { workMs: 0 } },
  },
]

const RECORDS: Row[] = [
  {
    advice: 'missing-key',
    prepare: topicKey('cleanup.policy', 'compact'),
    settings: { key: '' },
    run: produce,
    remedies: { 'must have a key': { key: 'k' } },
  },
  {
    advice: 'decompressed-limit',
    broker: ['samsa.decompressed.max.bytes=1048576', 'samsa.record.validation=full'],
    settings: { bytes: 2e6, fields: { codec: 1 } },
    run: produce,
    remedies: {
      'Raise that limit': restart('samsa.decompressed.max.bytes=3000000'),
      'send smaller batches': SMALL,
    },
  },
  {
    advice: 'INVALID_RECORD',
    prepare: topicKey('max.decompressed.message.bytes', 1000),
    settings: { bytes: 5000, fields: { codec: 1 } },
    run: produce,
    remedies: {
      "topic's max.decompressed.message.bytes": topicKey('max.decompressed.message.bytes', 9000),
    },
  },
  {
    advice: 'CORRUPT_MESSAGE',
    run: (app) => app.produce((batch) => batch[70]++),
    remedies: { 'Update the library': { run: produce } },
  },
  {
    advice: 'MESSAGE_TOO_LARGE',
    settings: { bytes: 2e6 },
    run: produce,
    remedies: {
      "Raise the topic's max.message.bytes": topicKey('max.message.bytes', 3e6),
      'send smaller records': SMALL,
    },
  },
  {
    advice: 'RECORD_LIST_TOO_LARGE',
    broker: ['message.max.bytes=3000000', 'log.segment.bytes=1048576'],
    settings: { bytes: 2e6 },
    run: produce,
    remedies: {
      'Lower batch.size': SMALL,
      "raise the topic's segment.bytes": topicKey('segment.bytes', 3e6),
    },
  },
  {
    advice: 'KAFKA_STORAGE_ERROR',
    prepare: (app) => app.harness.files.limit('/data', 0),
    run: produce,
    remedies: {
      'is full'(app) {
        app.harness.files.limit('/data', Infinity)
        app.pass(30_000)
      },
    },
  },
  {
    advice: 'INVALID_REQUIRED_ACKS',
    settings: { acks: 2 },
    run: produce,
    remedies: { 'acks to 0': { acks: 0 }, ', 1': { acks: 1 }, 'or all': { acks: -1 } },
  },
  {
    advice: 'INVALID_TIMESTAMP',
    settings: { aheadMs: 7e6 },
    run: produce,
    remedies: {
      "client's clock": { aheadMs: 0 },
      "topic's message.timestamp.*": topicKey('message.timestamp.after.max.ms', 8e6),
    },
  },
  {
    advice: 'UNSUPPORTED_COMPRESSION_TYPE',
    settings: { version: 6, fields: { codec: 4 } },
    run: produce,
    remedies: { 'Update it': { version: 9 }, 'another compression.type': { fields: { codec: 1 } } },
  },
  {
    advice: 'UNKNOWN_TOPIC_OR_PARTITION',
    settings: { topic: 'ordres' },
    run: produce,
    remedies: { 'Check the topic name': { topic: 'orders' } },
  },
  {
    advice: 'UNKNOWN_TOPIC_OR_PARTITION',
    when: 'the topic exists',
    settings: { partition: 5 },
    run: produce,
    remedies: { 'partition number': { partition: 0 } },
  },
  {
    advice: 'OUT_OF_ORDER_SEQUENCE_NUMBER',
    run(app) {
      for (const baseSequence of [0, 5]) {
        app.settings.fields = { producerId: 7, producerEpoch: 0, baseSequence }
        app.produce()
      }
    },
    remedies: {
      'create a new one': {
        fields: { producerId: 8, producerEpoch: 0, baseSequence: 0 },
        run: produce,
      },
    },
  },
  {
    advice: 'OFFSET_OUT_OF_RANGE',
    settings: { offset: 5 },
    run: (app) => app.send(api.Fetch, 12, fetchDraft('orders', app.settings)),
    remedies: { 'auto.offset.reset': { offset: 0 } },
  },
]

const assigned = (...brokerIds: number[]) => ({
  fields: { numPartitions: -1, assignments: [{ partitionIndex: 0, brokerIds }] },
})
const retention = (value: string) => ({ fields: { configs: [{ name: 'retention.ms', value }] } })

function limitMutations(value: number): Step {
  const entity = [{ entityType: 'client-id', entityName: 'app' }]
  const entries = [{ entity, ops: [{ key: 'controller_mutation_rate', value, remove: false }] }]
  return (app) => app.admin.sendRequest(api.AlterClientQuotas, 1, { entries, validateOnly: false })
}

const latestTiered = (version: number) =>
  send(api.ListOffsets, version, {
    replicaId: -1,
    isolationLevel: 0,
    topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, timestamp: -5 }] }],
  })

const ADMINISTRATION: Row[] = [
  {
    advice: 'UNSUPPORTED_VERSION',
    run: latestTiered(6),
    remedies: { 'Update the client': { run: latestTiered(9) } },
  },
  {
    advice: 'Metadata UNKNOWN_TOPIC_OR_PARTITION',
    run: send(api.Metadata, 9, { topics: [{ name: 'new' }], allowAutoTopicCreation: false }),
    remedies: {
      'Create it': create,
      'check the topic name': { fields: { topics: [{ name: 'orders' }] } },
    },
  },
  {
    advice: 'INVALID_TOPIC_EXCEPTION',
    run: send(api.Metadata, 9, { topics: [{ name: 'a b' }] }),
    remedies: { 'letters, digits, dots': { fields: { topics: [{ name: 'orders' }] } } },
  },
  {
    advice: 'CreateTopics INVALID_TOPIC_EXCEPTION',
    when: 'an illegal name',
    settings: { fields: { name: 'a b' } },
    run: create,
    remedies: {
      'up to 249 letters, digits, dots, underscores and hyphens': {
        fields: { name: '1._-'.padEnd(249, 'a') },
      },
    },
  },
  {
    advice: 'CreateTopics INVALID_TOPIC_EXCEPTION',
    prepare: (app) => createTopic(app.admin, 'a.b'),
    settings: { fields: { name: 'a_b' } },
    run: create,
    remedies: {
      'use that topic': { topic: 'a.b', run: produce },
      'a name that differs': { fields: { name: 'a-b' } },
    },
  },
  {
    advice: 'INVALID_PARTITIONS',
    settings: { fields: { numPartitions: 0 } },
    run: create,
    remedies: { 'at least one partition': { fields: { numPartitions: 1 } } },
  },
  {
    advice: 'INVALID_REPLICATION_FACTOR',
    settings: { fields: { replicationFactor: 3 } },
    run: create,
    remedies: { 'Lower the replication factor': { fields: { replicationFactor: 1 } } },
  },
  {
    advice: 'INVALID_REPLICA_ASSIGNMENT',
    settings: assigned(1, 7),
    run: create,
    remedies: { 'List only existing brokers': assigned(1) },
  },
  {
    advice: 'INVALID_CONFIG',
    settings: retention('1d'),
    run: create,
    remedies: { 'retention.ms': retention('86400000') },
  },
  {
    advice: 'POLICY_VIOLATION',
    settings: { fields: { numPartitions: 1e6 } },
    run: create,
    remedies: { 'large number of partitions': NO_FIELDS },
  },
  {
    advice: 'DeleteRecords POLICY_VIOLATION',
    prepare: topicKey('cleanup.policy', 'compact'),
    run: send(api.DeleteRecords, 2, {
      topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, offset: 0 }] }],
      timeoutMs: 1000,
    }),
    remedies: { 'cleanup.policy=compact,delete': topicKey('cleanup.policy', 'compact,delete') },
  },
  {
    advice: 'THROTTLING_QUOTA_EXCEEDED',
    prepare(app) {
      limitMutations(0.1)(app)
      createTopic(app.harness.link({ clientId: 'app' }), 'first', { partitions: 3 })
    },
    run: create,
    remedies: {
      'Wait and retry': (app) => app.pass(60_000),
      'raise the quota': limitMutations(1000),
    },
  },
  {
    advice: 'TELEMETRY_TOO_LARGE',
    broker: ['telemetry.max.bytes=5'],
    run(app) {
      const subscription = app.send(api.GetTelemetrySubscriptions, 0, {
        clientInstanceId: ZERO_UUID,
      })
      const metrics = new Uint8Array(app.settings.bytes)
      app.send(api.PushTelemetry, 0, {
        ...subscription,
        terminating: false,
        compressionType: 0,
        metrics,
      })
    },
    remedies: {
      'Raise telemetry.max.bytes': restart('telemetry.max.bytes=100'),
      'fewer metrics': { bytes: 0 },
    },
  },
]

/** Joins, sends no heartbeat while it works, and then runs `next`. */
function afterWork(next: (app: Application, member: object) => unknown): Step {
  return (app) => {
    const member = app.join()
    app.pass(app.settings.workMs)
    next(app, member)
  }
}

const SESSION_REMEDIES = {
  'poll more often': { workMs: 1000 },
  'raise its session timeout': { sessionTimeoutMs: 60_000 },
}
const OWN_GROUP = { 'another group.id': { groupId: 'own' } }

const GROUPS: Row[] = [
  {
    advice: 'INVALID_GROUP_ID',
    settings: { groupId: '' },
    run: join(),
    remedies: { 'Set group.id': { groupId: 'app' } },
  },
  {
    advice: 'INVALID_REQUEST',
    settings: { fields: { rackId: '' } },
    run: join('consumer'),
    remedies: { "Check the client's options": NO_FIELDS },
  },
  {
    advice: 'INVALID_SESSION_TIMEOUT',
    settings: { sessionTimeoutMs: 1 },
    run: join(),
    remedies: { 'Set session.timeout.ms': { sessionTimeoutMs: 6000 } },
  },
  {
    advice: 'other-group-type',
    prepare: other('share'),
    run: join('consumer'),
    remedies: {
      ...OWN_GROUP,
      'stop the members of that group and delete it': (app) => [stopOther(app), deleteGroup(app)],
    },
  },
  {
    advice: 'assignor-clash',
    prepare: other('classic', { strategy: 'RoundRobinAssigner' }),
    run: join(),
    remedies: {
      ...OWN_GROUP,
      'exactly the same name': printed('strategy', /\[range\], but .* one of \[(\w+)/),
    },
  },
  {
    advice: 'INCONSISTENT_GROUP_PROTOCOL',
    when: 'it is a share group',
    prepare: other('share'),
    run: join(),
    remedies: OWN_GROUP,
  },
  ...(
    [
      ['', 'classic', 'classic', 'group.max.size'],
      ['', 'consumer', 'classic', 'group.consumer.max.size'],
      ['ConsumerGroupHeartbeat ', 'consumer', 'consumer', 'group.consumer.max.size'],
      ['ShareGroupHeartbeat ', 'share', 'share', 'group.share.max.size'],
      ['StreamsGroupHeartbeat ', 'streams', 'streams', 'group.streams.max.size'],
    ] as const
  ).map(([request, first, second, key]) => ({
    advice: `${request}GROUP_MAX_SIZE_REACHED`,
    when: `it is a ${first} group`,
    broker: [`${key}=1`],
    prepare: other(first),
    run: join(second),
    remedies: { 'Start fewer': stopOther, [key]: restart(`${key}=2`) },
  })),
  {
    advice: 'UNKNOWN_MEMBER_ID',
    run: afterWork((app, member) => app.send(api.Heartbeat, 3, member)),
    remedies: SESSION_REMEDIES,
  },
  {
    advice: 'OffsetCommit UNKNOWN_MEMBER_ID',
    run: afterWork((app, member) => app.commit(member)),
    remedies: SESSION_REMEDIES,
  },
  {
    advice: 'OffsetCommit UNKNOWN_MEMBER_ID',
    prepare: other('consumer'),
    run: commit,
    remedies: { 'stop its consumers': stopOther },
  },
  {
    advice: 'ILLEGAL_GENERATION',
    run(app) {
      const member = app.join()
      app.join('classic', { fields: member })
      app.commit(member)
    },
    remedies: { 'can then commit again': { run: (app) => app.commit(app.join()) } },
  },
  {
    advice: 'OFFSET_METADATA_TOO_LARGE',
    settings: { bytes: 5000 },
    run: commit,
    remedies: { 'Shorten the metadata': SMALL },
  },
  {
    advice: 'NON_EMPTY_GROUP',
    prepare: other('classic'),
    run: deleteGroup,
    remedies: { "Stop the group's consumers": stopOther },
  },
  {
    advice: 'GROUP_SUBSCRIBED_TO_TOPIC',
    prepare: other('consumer'),
    run: (app) => app.send(api.OffsetDelete, 0, app.offsets()),
    remedies: { 'Stop the consumers': stopOther },
  },
  {
    advice: 'FENCED_INSTANCE_ID',
    settings: { fields: { groupInstanceId: 'a' } },
    run(app) {
      const member = app.join()
      const protocols = [{ name: 'range', metadata: new Uint8Array(10) }]
      app.admin.send(api.JoinGroup, 5, {
        ...app.settings,
        memberId: '',
        groupInstanceId: 'a',
        protocolType: 'consumer',
        protocols,
      })
      app.harness.settle()
      app.send(api.Heartbeat, 3, { ...member, ...app.settings.fields })
    },
    remedies: { 'Give each consumer its own': { fields: { groupInstanceId: 'b' } } },
  },
  {
    advice: 'UNRELEASED_INSTANCE_ID',
    settings: { fields: { instanceId: 'a' } },
    prepare: other('consumer'),
    run: join('consumer'),
    remedies: { 'Stop that member': stopOther, 'wait for its session': (app) => app.pass(50_000) },
  },
  ...(['consumer', 'share'] as const).map((type) => ({
    advice: 'lost-group',
    when: `it is a ${type} group`,
    run: (app) => app.join(type, { fields: { memberEpoch: 3 } }),
    remedies: { 'create a new consumer': { run: join(type) } },
  })),
  {
    advice: 'FENCED_MEMBER_EPOCH',
    run: (app) => [0, 9].map((memberEpoch) => app.join('consumer', { fields: { memberEpoch } })),
    remedies: { 'another epoch than the coordinator expects': { run: join('consumer') } },
  },
  {
    advice: 'UNSUPPORTED_ASSIGNOR',
    settings: { fields: { serverAssignor: 'sticky' } },
    run: join('consumer'),
    remedies: { uniform: { fields: { serverAssignor: 'uniform' } } },
  },
  {
    advice: 'INVALID_REGULAR_EXPRESSION',
    settings: { fields: { subscribedTopicRegex: '*' } },
    run: join('consumer'),
    remedies: { 'valid RE2': { fields: { subscribedTopicRegex: '.*' } } },
  },
  {
    advice: 'ConsumerGroupHeartbeat UNSUPPORTED_VERSION',
    broker: ['group.coordinator.rebalance.protocols=classic'],
    run: join('consumer'),
    remedies: { 'group.protocol=classic': { run: join() } },
  },
]

function slowTransaction(version: number): Step {
  return (app) => {
    const producer = app.startProducer()
    producer.add('orders')
    app.pass(app.settings.workMs)
    app.send(api.EndTxn, version, { ...producer.ids, committed: true })
  }
}

function withSecondInstance(
  next: (producer: ReturnType<Application['startProducer']>) => unknown,
): Step {
  return (app) => {
    const producer = app.startProducer()
    producer.add('orders')
    app.startProducer('txn')
    next(producer)
  }
}

const LONGER = { transactionTimeoutMs: 60_000 }
const OWN_ID = { 'its own transactional.id': { transactionalId: 'own' } }

const TRANSACTIONS: Row[] = [
  {
    advice: 'INVALID_TRANSACTION_TIMEOUT',
    settings: { transactionTimeoutMs: 3_600_000 },
    run: (app) => app.startProducer(),
    remedies: {
      'Lower transaction.timeout.ms': LONGER,
      "raise the broker's transaction.max.timeout.ms": restart(
        'transaction.max.timeout.ms=3600000',
      ),
    },
  },
  {
    advice: 'EndTxn INVALID_TXN_STATE',
    run: slowTransaction(5),
    remedies: { 'commit sooner': { workMs: 0 }, 'raise that timeout': LONGER },
  },
  {
    advice: 'PRODUCER_FENCED',
    run: slowTransaction(3),
    remedies: { 'exceeded transaction.timeout.ms': LONGER },
  },
  {
    advice: 'PRODUCER_FENCED',
    run: withSecondInstance((producer) => producer.end(true)),
    remedies: OWN_ID,
  },
  {
    advice: 'INVALID_PRODUCER_EPOCH',
    run: withSecondInstance((producer) => producer.produce('orders', ['a'])),
    remedies: OWN_ID,
  },
  {
    advice: 'INVALID_TXN_STATE',
    run: (app) => app.startProducer().produce('orders', ['a']),
    remedies: { 'Begin a transaction before producing': { run: transact } },
  },
  {
    advice: 'TRANSACTION_ABORTABLE',
    run(app) {
      const { ids } = app.startProducer()
      const batch = batchOf(['a'], { ...ids, baseSequence: 0, transactional: true })
      app.send(api.Produce, 11, { ...produceDraft('orders', batch, { acks: -1 }), ...ids })
    },
    remedies: { 'begin a new one': { run: transact } },
  },
  {
    advice: 'INVALID_PRODUCER_ID_MAPPING',
    broker: [
      'transactional.id.expiration.ms=1000',
      'transaction.remove.expired.transaction.cleanup.interval.ms=1000',
    ],
    run(app) {
      const producer = app.startProducer()
      app.pass(5000)
      producer.add('orders')
    },
    remedies: { 'Create a new producer': { run: transact } },
  },
  {
    advice: 'TxnOffsetCommit ILLEGAL_GENERATION',
    settings: { fields: { generationId: 0 } },
    run(app) {
      const offsets = app.offsets({ ...app.join('consumer'), ...app.settings.fields })
      const producer = app.startProducer()
      app.send(api.AddOffsetsToTxn, 3, { ...producer.ids, ...offsets })
      const { topics } = app.send(api.TxnOffsetCommit, 3, { ...producer.ids, ...offsets })
      producer.end(topics[0].partitions[0].errorCode === 0)
    },
    remedies: { 'current group metadata': NO_FIELDS },
  },
]

export const ROWS = [CONNECTIONS, PERMISSIONS, RECORDS, ADMINISTRATION, GROUPS, TRANSACTIONS].flat()
