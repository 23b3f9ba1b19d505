// The contract between the services: the structure of a review, and the topics that it passes through.
import { readFileSync } from 'node:fs'
import { schemaSerde, Serdes } from 'samsa/streams'

export const TOPICS = {
  reviews: 'reviews',
  valid: 'reviews-valid',
  fraud: 'reviews-fraud',
  allTime: 'statistics-all-time',
  recent: 'statistics-90-days',
  unreadable: 'reviews-unreadable',
}

export const DAY_MS = 86_400_000

/** Validates a review and returns its known fields. Throws an error with a user-facing message if it is invalid. */
export function checkReview(value) {
  const { id, course, account, stars, text, writtenAt } = Object(value)
  // PostgreSQL cannot store the NUL character in text.
  const isText = (each) => typeof each === 'string' && each.length <= 5000 && !each.includes('\0')
  const isName = (each) => isText(each) && each !== ''
  if (![id, course, account].every(isName)) throw new TypeError('"id", "course" and "account" must be strings of 1 to 5000 characters')
  if (!Number.isInteger(stars) || stars < 1 || stars > 5) throw new TypeError('"stars" must be an integer from 1 to 5')
  if (!isText(text)) throw new TypeError('"text" must be a string of at most 5000 characters')
  if (!Number.isSafeInteger(writtenAt) || writtenAt < 0) throw new TypeError('"writtenAt" must be a timestamp in milliseconds')
  return { id, course, account, stars, text, writtenAt }
}

export const course = Serdes.string

export const REGISTRY = process.env.SCHEMA_REGISTRY_URL ?? 'http://localhost:8085'
export const SCHEMA = readFileSync(new URL('review.avsc', import.meta.url), 'utf8')

/**
 * Returns an Avro serde for reviews. It registers the schema for the topic, and can read any version of that schema.
 */
export function reviewSerde(topic) {
  const check = (value) => checkReview({ ...value, writtenAt: new Date(value.writtenAt).getTime() })
  return schemaSerde({ url: REGISTRY, subject: `${topic}-value`, schema: SCHEMA, check })
}
