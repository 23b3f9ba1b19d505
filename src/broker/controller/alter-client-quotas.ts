// Validates AlterClientQuotas requests (KIP-546) and creates their records. Each entity succeeds or
// fails on its own. If an entity appears twice, it gets an error, but its first change is still
// applied.
import { pushAll } from '../../../base/arrays.ts'
import { inHashMapOrder, stringHash } from '../../../base/java-map.ts'
import { errors } from '../../../protocol/errors.ts'
import { quotaKey } from './access.ts'
import { type ApiError, apiError, NO_ERROR } from './api-error.ts'
import type { AlterClientQuotasRequest, AlterClientQuotasResponse } from './messages.ts'
import { newRecord, type MetadataRecord } from './records.ts'
import type { MetadataState } from './state.ts'

type Alteration = AlterClientQuotasRequest['entries'][number]
type Result = AlterClientQuotasResponse['entries'][number]

/** The maximum value of each integer quota. Quotas that allow fractions map to undefined. */
type Limits = Readonly<Record<string, number | undefined>>

/** Java's Long.MAX_VALUE, rounded to the double that the protocol carries. */
const MAX_LONG = 2 ** 63
const CLIENT_QUOTA_LIMITS: Limits = {
  producer_byte_rate: MAX_LONG,
  consumer_byte_rate: MAX_LONG,
  request_percentage: undefined,
  controller_mutation_rate: undefined,
}
const IP_QUOTA_LIMITS: Limits = { connection_creation_rate: 0x7fff_ffff }
const ENTITY_TYPES = ['user', 'client-id', 'ip']

export function alterClientQuotas(
  state: MetadataState,
  request: AlterClientQuotasRequest,
): { readonly records: readonly MetadataRecord[]; readonly response: AlterClientQuotasResponse } {
  const records: MetadataRecord[] = []
  const results = new Map<string, Result>()
  for (const entry of request.entries) {
    // If an entity type appears twice, the last value wins.
    const parts = new Map(entry.entity.map((part) => [part.entityType, part]))
    const entity = inHashMapOrder([...parts.values()], hashOfType, 2)
    const key = quotaKey(entity)
    const outcome = results.has(key)
      ? reject('The entity appears more than once in the request.')
      : alter(state, { ...entry, entity })
    if (Array.isArray(outcome)) pushAll(records, outcome)
    const { code, message } = Array.isArray(outcome) ? NO_ERROR : outcome
    results.set(key, { errorCode: code, errorMessage: message, entity })
  }
  return {
    records: request.validateOnly ? [] : records,
    response: { throttleTimeMs: 0, entries: [...results.values()] },
  }
}

/**
 * Returns the Java hash code of a component's entity type. As in Apache Kafka, records and
 * responses list the components of an entity in the iteration order of a Java HashMap.
 */
function hashOfType({ entityType }: Alteration['entity'][number]): number {
  return stringHash(entityType)
}

function alter(state: MetadataState, { entity, ops }: Alteration): MetadataRecord[] | ApiError {
  if (new Set(ops.map(({ key }) => key)).size < ops.length)
    return reject('A quota key appears more than once for this entity.')
  const limits = limitsOf(entity)
  if ('code' in limits) return limits as ApiError
  const known = state.quotas.get(quotaKey(entity))?.values
  const records: MetadataRecord[] = []
  for (const { key, value, remove } of ops) {
    if (remove) {
      if (known?.has(key)) records.push(record(entity, { key, value: 0, remove }))
      continue
    }
    const fault = valueError(limits, key, value)
    if (fault !== undefined) return reject(fault)
    if (known?.get(key) !== value) records.push(record(entity, { key, value, remove }))
  }
  return records
}

function limitsOf(entity: Alteration['entity']): Limits | ApiError {
  if (entity.length === 0)
    return reject('The quota entity is empty: expected a user, a client-id or an ip.')
  for (const { entityType, entityName } of entity) {
    if (!ENTITY_TYPES.includes(entityType))
      return reject(`Unknown quota entity type ${entityType}: expected user, client-id or ip.`)
    if (entityName === '')
      return reject(`The ${entityType} name of a quota entity must not be empty.`)
  }
  const address = entity.find(({ entityType }) => entityType === 'ip')
  if (address === undefined) return CLIENT_QUOTA_LIMITS
  if (entity.length > 1)
    return reject('An ip quota entity cannot be combined with user or client-id.')
  const { entityName } = address
  if (entityName === null || /^([\w.:%-]+|\[[\w.:%]+\])$/.test(entityName)) return IP_QUOTA_LIMITS
  return reject(`${entityName} is not a valid IP address or host name.`)
}

function valueError(limits: Limits, key: string, value: number): string | undefined {
  if (!Object.hasOwn(limits, key)) return `${key} is not a valid quota key for this type of entity.`
  if (!(value > 0)) return `${key} must be greater than 0.`
  const max = limits[key]
  if (max === undefined) return undefined
  if (value > max) return `${key} must be at most ${max}.`
  return value % 1 > 1e-6 ? `${key} must be an integer.` : undefined
}

function record(
  entity: Alteration['entity'],
  op: { readonly key: string; readonly value: number; readonly remove: boolean },
): MetadataRecord {
  return newRecord('ClientQuotaRecord', 0, { entity, ...op })
}

function reject(text: string): ApiError {
  return apiError(errors.INVALID_REQUEST, text)
}
