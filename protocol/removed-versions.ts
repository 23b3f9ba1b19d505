// Declares the request versions that Apache Kafka 4.0 removed (KIP-896), as differences from the
// oldest version that it kept. The old versions of Produce and Fetch are omitted, because they need
// the message formats v0 and v1.
import { ArrayKind, StructKind } from './schema/compound.ts'
import { array, bool, int32, int64, kindOf, type Shape } from './schema/field.ts'
import type { Kind } from './schema/kind.ts'
import type { Api, Message } from './schema/message.ts'

/** A name refers to the field with that name at any depth of the message. */
interface Differences {
  /** The first version of each field that version 0 lacks. */
  readonly since?: Readonly<Record<string, number>>
  /** The fields that exist only in removed versions, by the field that they follow. */
  readonly after?: Readonly<Record<string, Shape>>
}

const ACL_FILTER = {
  request: { since: { patternTypeFilter: 1 } },
  response: { since: { patternType: 1 } },
}

const DIFFERENCES: Readonly<Record<string, { request?: Differences; response?: Differences }>> = {
  ListOffsets: {
    request: { after: { timestamp: { maxNumOffsets: int32.default(1) } } },
    response: {
      since: { timestamp: 1, offset: 1 },
      after: { errorCode: { oldStyleOffsets: array(int64).until(0) } },
    },
  },
  OffsetCommit: {
    request: {
      since: { generationIdOrMemberEpoch: 1, memberId: 1, retentionTimeMs: 2 },
      after: { committedOffset: { commitTimestamp: int64.since(1).default(-1) } },
    },
  },
  OffsetFetch: {},
  CreateTopics: {
    request: { since: { validateOnly: 1 } },
    response: { since: { errorMessage: 1, throttleTimeMs: 2 } },
  },
  DeleteTopics: { response: { since: { throttleTimeMs: 1 } } },
  OffsetForLeaderEpoch: {
    request: { since: { currentLeaderEpoch: 2 } },
    response: { since: { leaderEpoch: 1, throttleTimeMs: 2 } },
  },
  WriteTxnMarkers: {},
  DescribeAcls: ACL_FILTER,
  CreateAcls: { request: { since: { resourcePatternType: 1 } } },
  DeleteAcls: ACL_FILTER,
  DescribeConfigs: {
    request: { since: { includeSynonyms: 1 } },
    // Apache Kafka 3.9 never sets isDefault.
    response: {
      since: { configSource: 1, synonyms: 1 },
      after: { readOnly: { isDefault: bool.default(false) } },
    },
  },
  AlterReplicaLogDirs: {},
  DescribeLogDirs: {},
  CreateDelegationToken: {},
  RenewDelegationToken: {},
  ExpireDelegationToken: {},
  DescribeDelegationToken: {},
}

export function isRemovedVersion({ name, versions }: Api, version: number): boolean {
  return version >= 0 && version < versions.min && name in DIFFERENCES
}

/**
 * Returns a declaration of only the removed versions of an API. It reads and writes the same values
 * as `api`: a field that a version lacks is read as its default, and is dropped when written.
 */
export function removedVersionsOf(api: Api): Api {
  const versions = { min: 0, max: api.versions.min - 1 }
  const older = (message: Message, differences: Differences = {}): Message => {
    const kind = applyDifferences(message.kind, differences)
    return { ...message, versions, kind, made: { readers: [], writers: [] } }
  }
  const { request, response } = DIFFERENCES[api.name]!
  return {
    ...api,
    versions,
    request: older(api.request, request),
    response: older(api.response, response),
  }
}

function applyDifferences(kind: Kind, differences: Differences): Kind {
  const members = kind.members()?.flatMap((member) => {
    const since = differences.since?.[member.name]
    const facts = since === undefined ? {} : { since, optional: true, ignorable: true }
    const added = kindOf(differences.after?.[member.name] ?? {}).members()!
    return [{ ...member, ...facts, kind: applyDifferences(member.kind, differences) }, ...added]
  })
  if (members === undefined) return kind
  const struct = new StructKind(() => members)
  return kind instanceof ArrayKind ? new ArrayKind(struct) : struct
}
