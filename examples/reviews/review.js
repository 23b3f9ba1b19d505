// The contract between the services: what a review is, and which topics it passes through.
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

/** A review as every service may rely on it. Throws a sentence for people. */
export function checkReview(value) {
  const { id, course, account, stars, text, writtenAt } = Object(value)
  // PostgreSQL has no letter 0.
  const isText = (each) => typeof each === 'string' && each.length <= 5000 && !each.includes('\0')
  const isName = (each) => isText(each) && each !== ''
  if (![id, course, account].every(isName)) throw new TypeError('id, course and account are texts')
  if (!Number.isInteger(stars) || stars < 1 || stars > 5) throw new TypeError('stars are 1 to 5')
  if (!isText(text)) throw new TypeError('text has up to 5000 letters')
  if (!Number.isSafeInteger(writtenAt) || writtenAt < 0) throw new TypeError('writtenAt is a time in ms')
  return { id, course, account, stars, text, writtenAt }
}

export const course = Serdes.string

export const REGISTRY = process.env.SCHEMA_REGISTRY_URL ?? 'http://localhost:8085'
export const SCHEMA = readFileSync(new URL('review.avsc', import.meta.url), 'utf8')

/** Reviews in Avro. Registers the schema for the topic, and reads records of any version of it. */
export function reviewsOf(topic) {
  const check = (value) => checkReview({ ...value, writtenAt: new Date(value.writtenAt).getTime() })
  return schemaSerde({ url: REGISTRY, subject: `${topic}-value`, schema: SCHEMA, check })
}
