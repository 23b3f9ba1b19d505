// Parses the `keySchema` or `valueSchema` of a record, for record files and for the fixture.
import { isObject } from '../../../base/built-in-types.ts'
import { closestMatch } from '../../../base/nearest.ts'

/** The schema that a record names. Without `subject`, it belongs to the topic's subject. */
export interface RecordSchema {
  readonly subject?: string | undefined
  readonly version?: number | undefined
  readonly message?: string | undefined
  /** Whether the content is base64 of encoded data, which lacks only the schema ID. */
  readonly encoded?: unknown
  /** `samsa consume --json` describes the schema with these fields. */
  readonly id?: unknown
  readonly type?: unknown
  readonly name?: unknown
}

const CHOICES = ['subject', 'version', 'message']
const FIELDS = [...CHOICES, 'id', 'type', 'name', 'encoded']

/**
 * Accepts a subject's name, an object, or null for no schema. Otherwise it calls `reject` with the
 * reason.
 */
export function parseRecordSchema(
  given: unknown,
  reject: (why: string) => never,
): RecordSchema | null | undefined {
  if (given === undefined || given === null) return given
  if (typeof given === 'string' && given !== '') return { subject: given }
  if (!isObject(given)) {
    reject(
      'Expected a subject such as "orders-value", an object with subject, version and message, ' +
        'or null for no schema.',
    )
  }
  const unknown = Object.keys(given).find((name) => !FIELDS.includes(name))
  if (unknown !== undefined) {
    const near = closestMatch(unknown, FIELDS)
    const advice = near ? `Did you mean ${near}?` : `Expected one of ${CHOICES.join(', ')}.`
    reject(`Unknown field ${unknown}. ${advice}`)
  }
  const { subject = '', version = 1, message = '' } = given
  if (typeof subject !== 'string') reject('The "subject" field must be a string.')
  if (!(Number.isInteger(version) && Number(version) > 0))
    reject('The schema version must be a positive integer.')
  if (typeof message !== 'string')
    reject('The "message" field (the name of a Protobuf message type) must be a string.')
  return given
}
