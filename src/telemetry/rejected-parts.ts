// Finds the error codes at any depth of a response, each with the topic, partition or other names
// that enclose it. This works for all APIs, because their responses use the same field names.
import { RESOURCE_TOPIC } from '../../protocol/codes.ts'
import { errors } from '../../protocol/errors.ts'
import { ERROR_CODES } from '../../protocol/schema/kind.ts'
import type { ErrorCause } from './error-cause.ts'
import type { Subject } from './report.ts'

export interface RejectedPart {
  readonly errorCode: number
  readonly subject: Subject
  readonly message: string | null
  /** The number of records in a batch that was too large. */
  readonly oversizedRecords?: number | undefined
  readonly cause?: ErrorCause | undefined
}

/**
 * The maximum number of errors to collect from one response. Further errors are usually of the same
 * kind.
 */
const MAX_ERRORS = 20
/**
 * The maximum number of values to visit, so that a response with many thousands of partitions does
 * not block other requests.
 */
const MAX_VISITED = 20_000

type Fields = Readonly<Record<string, unknown>>

/**
 * Returns the errors in a response. The search stops at MAX_ERRORS errors or MAX_VISITED objects.
 * `topicName` maps a topic ID to its name.
 */
export function rejectedParts(
  request: unknown,
  response: unknown,
  topicName: (id: string) => string | undefined,
): RejectedPart[] {
  const found: RejectedPart[] = []
  let left = MAX_VISITED
  const visit = (value: unknown, enclosing: Subject): void => {
    if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return
    if (found.length >= MAX_ERRORS || left-- <= 0) return
    if (Array.isArray(value)) {
      for (const each of value) visit(each, enclosing)
      return
    }
    const fields = value as Fields
    const subject = { ...enclosing, ...subjectIn(fields, topicName) }
    for (const name of ERROR_CODES) {
      const errorCode = fields[name]
      if (typeof errorCode !== 'number' || errorCode === errors.NONE) continue
      const oversizedRecords = numberIn(fields, ['oversizedRecords'])
      const cause = fields['errorCause'] as ErrorCause | undefined
      found.push({ errorCode, subject, message: messageIn(fields), oversizedRecords, cause })
    }
    for (const each of Object.values(fields)) visit(each, subject)
  }
  const requested = request === undefined ? {} : subjectIn(request as Fields, topicName)
  visit(response, requested)
  return found
}

/**
 * Prefers the reason for the first rejected record to the summary for its batch. A response may
 * have an `errorMessage` that its API does not declare, and that is therefore never sent.
 */
function messageIn(fields: Fields): string | null {
  const { mechanisms } = fields
  if (Array.isArray(mechanisms) && fields['errorCode'] === errors.UNSUPPORTED_SASL_MECHANISM)
    return `This port accepts ${mechanisms.join(', ')}.`
  const [first = {}] = (fields['recordErrors'] ?? []) as readonly Fields[]
  return textIn(first, ['batchIndexErrorMessage']) ?? textIn(fields, ['errorMessage']) ?? null
}

function subjectIn(fields: Fields, topicName: (id: string) => string | undefined): Subject {
  const { resourceType, topicId } = fields
  const isOther = typeof resourceType === 'number' && resourceType !== RESOURCE_TOPIC
  const topic = isOther
    ? undefined
    : (textIn(fields, ['topic', 'topicName', 'name', 'resourceName']) ??
      (typeof topicId === 'string' ? topicName(topicId) : undefined))
  const partition = numberIn(fields, ['partitionIndex', 'partition', 'index', 'partitionId'])
  const group = textIn(fields, ['groupId'])
  const transactionalId = textIn(fields, ['transactionalId'])
  const name = textIn(fields, ['user', 'feature', 'key', ...(isOther ? ['resourceName'] : [])])
  return {
    ...(topic === undefined ? {} : { topic }),
    ...(partition === undefined ? {} : { partition }),
    ...(group === undefined ? {} : { group }),
    ...(transactionalId === undefined ? {} : { transactionalId }),
    ...(name === undefined ? {} : { name }),
  }
}

function textIn(fields: Fields, names: readonly string[]): string | undefined {
  for (const name of names) {
    const value = fields[name]
    if (typeof value === 'string' && value !== '') return value
  }
  return undefined
}

function numberIn(fields: Fields, names: readonly string[]): number | undefined {
  for (const name of names) {
    const value = fields[name]
    if (typeof value === 'number') return value
  }
  return undefined
}
