// Replays the metadata records for access control: ACLs, client quotas, SCRAM credentials and
// delegation tokens. The requests that produce these records are handled in other files.
import { copyUnpooled } from '../../../base/unpooled.ts'
import type { ClientQuotaImage } from './image.ts'
import type { ValueOf, MetadataRecord } from './records.ts'
import type { MetadataState } from './state.ts'

type AccessRecord = Extract<
  MetadataRecord,
  {
    readonly name:
      | 'AccessControlEntryRecord'
      | 'RemoveAccessControlEntryRecord'
      | 'ClientQuotaRecord'
      | 'UserScramCredentialRecord'
      | 'RemoveUserScramCredentialRecord'
      | 'DelegationTokenRecord'
      | 'RemoveDelegationTokenRecord'
  }
>

export function replayAccess(state: MetadataState, record: AccessRecord): void {
  switch (record.name) {
    case 'AccessControlEntryRecord':
      state.acls.set(record.value.id, record.value)
      return
    case 'RemoveAccessControlEntryRecord':
      state.acls.delete(record.value.id)
      return
    case 'ClientQuotaRecord':
      replayClientQuota(state, record.value)
      return
    case 'UserScramCredentialRecord': {
      const { name, mechanism } = record.value
      state.scramCredentials.set(scramKey(name, mechanism), copyScramRecord(record.value))
      return
    }
    case 'RemoveUserScramCredentialRecord':
      state.scramCredentials.delete(scramKey(record.value.name, record.value.mechanism))
      return
    case 'DelegationTokenRecord':
      state.delegationTokens.set(record.value.tokenId, record.value)
      return
    case 'RemoveDelegationTokenRecord':
      state.delegationTokens.delete(record.value.tokenId)
  }
}

function replayClientQuota(state: MetadataState, body: ValueOf<'ClientQuotaRecord'>): void {
  const key = quotaKey(body.entity)
  const values = new Map(state.quotas.get(key)?.values)
  if (body.remove) values.delete(body.key)
  else values.set(body.key, body.value)
  if (values.size === 0) state.quotas.delete(key)
  else state.quotas.set(key, { entity: body.entity, values } satisfies ClientQuotaImage)
}

/** Returns a key for a quota entity that does not depend on the order of its (type, name) pairs. */
export function quotaKey(entity: ValueOf<'ClientQuotaRecord'>['entity']): string {
  const parts = entity.map(({ entityType, entityName }) => JSON.stringify([entityType, entityName]))
  return parts.toSorted().join(',')
}

export function scramKey(name: string, mechanism: number): string {
  return `${mechanism}/${name}`
}

/**
 * Copies the byte fields, which are views into the batch and would keep the whole batch in memory.
 */
function copyScramRecord(
  body: ValueOf<'UserScramCredentialRecord'>,
): ValueOf<'UserScramCredentialRecord'> {
  return {
    ...body,
    salt: copyUnpooled(body.salt),
    storedKey: copyUnpooled(body.storedKey),
    serverKey: copyUnpooled(body.serverKey),
  }
}
