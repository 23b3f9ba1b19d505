// The contract between the services: the structure of a review, and the topics that it passes
// through. The services key every record by its course.
import { schemaSerde, type Serde, Serdes } from 'samsa/streams'
import { fieldsOf } from '../../lib/fields.ts'
import { readTextFile } from '../../lib/text-file.ts'

export const TOPICS = {
  reviews: 'reviews',
  valid: 'reviews-valid',
  fraud: 'reviews-fraud',
  allTime: 'statistics-all-time',
  recent: 'statistics-90-days',
  unreadable: 'reviews-unreadable',
}

export const DAY_MS = 86_400_000
const MAX_TEXT_LENGTH = 5000
/** The latest time that a Date can hold. PostgreSQL can store it too. */
const MAX_TIMESTAMP = 8.64e15

export interface Review {
  id: string
  course: string
  account: string
  stars: number
  text: string
  /** In milliseconds since 1970. */
  writtenAt: number
}

export interface FraudulentReview extends Review {
  reason: string
}

export interface Totals {
  reviews: number
  stars: number
}

/**
 * Validates a review, and returns only the fields that are listed here. A new field of review.avsc
 * must be added here too. The error's message is meant for the sender.
 */
export function checkReview(fields: Record<string, unknown>): Review {
  const { id, course, account, stars, text, writtenAt } = fields
  if (!isName(id) || !isName(course) || !isName(account)) {
    throw new TypeError(
      `"id", "course" and "account" must be strings of 1 to ${MAX_TEXT_LENGTH} characters`,
    )
  }
  if (!isInteger(stars, 1, 5)) throw new TypeError('"stars" must be an integer from 1 to 5')
  if (!isText(text)) {
    throw new TypeError(`"text" must be a string of at most ${MAX_TEXT_LENGTH} characters`)
  }
  if (!isInteger(writtenAt, 0, MAX_TIMESTAMP)) {
    throw new TypeError('"writtenAt" must be a timestamp in milliseconds')
  }
  return { id, course, account, stars, text, writtenAt }
}

export function checkFraud(value: unknown): FraudulentReview {
  const { reason, ...fields } = fieldsOf(value)
  if (!isName(reason)) throw new TypeError('"reason" must be a string')
  return { ...checkReview(fields), reason }
}

export function checkTotals(value: unknown): Totals {
  const { reviews, stars } = fieldsOf(value)
  if (!isInteger(reviews, 0, 2 ** 48) || !isInteger(stars, reviews, 5 * reviews)) {
    throw new TypeError('expected a number of "reviews", and 1 to 5 "stars" for each')
  }
  return { reviews, stars }
}

/** Reads the key of a course's totals. */
export const courseSerde: Serde<string> = {
  serialize: (course) => Serdes.string.serialize(course),
  deserialize(bytes) {
    const course = Serdes.string.deserialize(bytes)
    if (!isName(course)) throw new TypeError('the key must be the name of a course')
    return course
  },
}

export const SCHEMA = readTextFile(new URL('../review.avsc', import.meta.url))

/** Registers the Avro schema for a topic, and returns a serde that reads all its versions. */
export function reviewSerde(
  topic: string,
  url = process.env['SCHEMA_REGISTRY_URL'] ?? 'http://localhost:8085',
): Promise<Serde<Review>> {
  const check = (value: unknown): Review => {
    const fields = value as Record<string, unknown> & { writtenAt: string }
    return checkReview({ ...fields, writtenAt: new Date(fields.writtenAt).getTime() })
  }
  return schemaSerde({ url, subject: `${topic}-value`, schema: SCHEMA, check })
}

/** PostgreSQL cannot store the NUL character in text. */
function isText(value: unknown): value is string {
  return typeof value === 'string' && value.length <= MAX_TEXT_LENGTH && !value.includes('\0')
}

function isName(value: unknown): value is string {
  return isText(value) && value !== ''
}

function isInteger(value: unknown, min: number, max: number): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max
}
