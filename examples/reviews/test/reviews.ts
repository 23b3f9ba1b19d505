// Creates reviews for the tests.
import { checkReview, type Review } from '../src/review.ts'

export const NOW = Date.parse('2026-06-15T12:00:00Z')

export function reviewOf(fields: Partial<Review>): Review {
  const defaults = { id: 'r', course: 'Kafka', account: 'ann', stars: 4, text: '', writtenAt: NOW }
  return checkReview({ ...defaults, ...fields })
}
