// What the security scenarios ask about: four topics, groups and transactional ids of the same names,
// with records, committed offsets and open transactions, and who may do what with them.
import type { Message } from '../codec.ts'
import { metadataApplied } from '../barriers.ts'
import { simpleBatch } from '../batch.ts'
import { numberAt } from '../pick.ts'
import { coordinatorReady, makeTopic, produce, type Topic, UNKNOWN_ID } from '../steps.ts'
import type { Trial } from '../trial.ts'
import { type Acl, aclsByRight, creation, type Resource } from './users.ts'

/** `owner` has `own`; `prefixed` has `pre-a`, and would have `pre-denied`. */
const NAMES = ['own', 'pre-a', 'pre-denied', 'other'] as const
type Name = (typeof NAMES)[number]

export interface World {
  /** Those that are there, and one that is not. */
  readonly topics: readonly Topic[]
  readonly own: Topic
  readonly other: Topic
  /** Of groups and transactional ids, the last of which nobody has used. */
  readonly ids: readonly string[]
  readonly ownId: string
  readonly otherId: string
  readonly missing: Topic
  /** The producer of the open transaction of each transactional id. */
  readonly producers: ReadonlyMap<string, Message>
}

const TRANSACTION_TIMEOUT_MS = 900_000

export async function makeWorld(
  t: Trial,
  acls = (trial: Trial): readonly Acl[] => [...aclsByRight(), ...aclsByName(trial)],
): Promise<World> {
  const topics: Topic[] = []
  for (const name of NAMES) {
    const topic = await makeTopic(t, name, 2)
    await produce(t, topic, simpleBatch(3))
    topics.push(topic)
  }
  const at = (name: Name): Topic => topics[NAMES.indexOf(name)]!
  const producers = new Map<string, Message>()
  for (const name of NAMES) {
    await commitOffsets(t, t.named(name), topics)
    producers.set(t.named(name), await openTransaction(t, t.named(name), topics))
  }
  await grant(t, acls(t))
  const missing = { name: t.named('missing'), id: UNKNOWN_ID }
  return {
    topics: [...topics, missing],
    own: at('own'),
    other: at('other'),
    ids: [...NAMES.map((name) => t.named(name)), missing.name],
    ownId: t.named('own'),
    otherId: t.named('other'),
    missing,
    producers,
  }
}

/** Returns when they are in force. */
async function grant(t: Trial, acls: readonly Acl[]): Promise<void> {
  await t.ask('CreateAcls', t.newest('CreateAcls'), { creations: acls.map(creation) })
  await metadataApplied(t)
}

const NAMED_RESOURCES: readonly Resource[] = ['topic', 'group', 'transactional-id']

function aclsByName(t: Trial): Acl[] {
  return [
    ...NAMED_RESOURCES.map((resource): Acl => {
      return { user: 'viewer', resource, operation: 'describe', name: '*' }
    }),
    ...aclsByExactName(t),
  ]
}

/** None of them is on everything, so that there are resources without an ACL. */
export function aclsByExactName(t: Trial): Acl[] {
  return [
    { user: 'viewer', resource: 'cluster', operation: 'describe' },
    ...NAMED_RESOURCES.flatMap((resource): Acl[] => [
      { user: 'owner', resource, operation: 'all', name: t.named('own') },
      { user: 'prefixed', resource, operation: 'all', name: t.named('pre-'), isPrefix: true },
      {
        user: 'prefixed',
        resource,
        operation: 'all',
        name: t.named('pre-denied'),
        isDenied: true,
      },
      // Not from here.
      { user: 'stranger', resource, operation: 'all', name: t.named('other'), host: '10.9.8.7' },
    ]),
  ]
}

async function commitOffsets(t: Trial, groupId: string, topics: readonly Topic[]): Promise<void> {
  await coordinatorReady(t, groupId)
  await t.call('OffsetCommit', t.newest('OffsetCommit', 9), {
    groupId,
    topics: topics.map(({ name }) => ({ name, partitions: [committed(1)] })),
  })
}

export function committed(committedOffset: number): Message {
  return { partitionIndex: 0, committedOffset, committedMetadata: '' }
}

/** In partition 1, so that readers of partition 0 do not wait for its end. */
async function openTransaction(
  t: Trial,
  transactionalId: string,
  topics: readonly Topic[],
): Promise<Message> {
  const find = { keyType: 1, coordinatorKeys: [transactionalId] }
  const isFound = (body: Message) => numberAt(body, 'coordinators.0.errorCode') === 0
  await t.poll('FindCoordinator', 4, find, isFound)
  await t.poll('DescribeTransactions', 0, { transactionalIds: [transactionalId] }, (body) => {
    return ![14, 15, 16].includes(numberAt(body, 'transactionStates.0.errorCode'))
  })
  const asked = { transactionalId, transactionTimeoutMs: TRANSACTION_TIMEOUT_MS }
  const { producerId, producerEpoch } = await t.ask('InitProducerId', 5, asked)
  await t.call('AddPartitionsToTxn', 3, {
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: topics.map(({ name }) => ({ name, partitions: [1] })),
  })
  return { transactionalId, producerId, producerEpoch }
}
