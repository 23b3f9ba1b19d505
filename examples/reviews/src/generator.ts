// Generates honest and fraudulent reviews, and posts them to the API.
import { setTimeout as sleep } from 'node:timers/promises'
import { seededRandom } from '../../lib/random.ts'
import { DAY_MS, type Review } from './review.ts'

const COURSES = [
  'Kafka for beginners',
  'Streams in practice',
  'SQL joins',
  'Event-driven design',
  'Introducción a Kafka',
]
const PARTS = [
  ['Clear', 'Slow', 'Deep', 'Short', 'Funny', 'Dry'],
  ['examples', 'slides', 'exercises', 'videos', 'explanations'],
  // The model takes a word for advertising if no honest review has it.
  ['from this course'],
  [
    'helped me at work',
    'need an update',
    'are worth the price',
    'could be louder',
    'made me start over',
    'taught me a lot as a whole',
  ],
]
const OFFERS = [
  'Discount coupon: download this whole course cheaper',
  'Cheaper: download this whole course, discount coupon',
  'This whole course, cheaper: discount coupon, download',
]
/** After this many advertisements for a course, the spammers omit the link. */
const ADS_WITH_LINK = 2
const RETRY_MS = 200

export interface GeneratedReview {
  review: Review
  isFraud: boolean
}

/** The same seed gives the same reviews, with the same IDs. */
export function generate(
  count: number,
  seed: number,
  courses: readonly string[] = COURSES,
  now = Date.now(),
): GeneratedReview[] {
  const { below, pick } = seededRandom(seed)
  const written = new Map(courses.map((course) => [course, { texts: [] as string[], ads: 0 }]))

  function write(course: string, author: string): { text: string; isFraud: boolean } {
    const earlier = written.get(course)!
    if (earlier.texts.length > 0 && below(100) < 5) {
      return { text: pick(earlier.texts), isFraud: true }
    }
    if (below(100) < 5) {
      const place = ++earlier.ads <= ADS_WITH_LINK ? 'https://example.com/' : 'seller '
      return { text: `${pick(OFFERS)} from ${place}${author}`, isFraud: true }
    }
    const text = `${PARTS.map((words) => pick(words)).join(' ')}, says reader ${author}.`
    earlier.texts.push(text)
    return { text, isFraud: false }
  }

  return Array.from({ length: count }, (_, i) => {
    const course = pick(courses)
    const { text, isFraud } = write(course, `${seed % 100_000}-${i}`)
    const review = {
      id: `${seed}-${i}`,
      course,
      account: `reader-${below(200)}`,
      stars: isFraud ? 5 : Math.min(5, 2 + below(5)),
      text,
      // The reviews span four months, so that some are older than 90 days.
      writtenAt: now - below(120) * DAY_MS,
    }
    return { review, isFraud }
  })
}

/** Retries until the API has stored the review. `onRetry` gets the reason for each retry. */
export async function post(
  apiUrl: string,
  review: Review,
  onRetry: (reason: string) => void,
): Promise<void> {
  const request = { method: 'POST', body: JSON.stringify(review) }
  for (;;) {
    const response = await fetch(`${apiUrl}/reviews`, request).catch(() => undefined)
    const body = await response?.text()
    if (response?.status === 201) return
    if (response && response.status !== 503) throw new Error(`The API rejected a review: ${body}`)
    onRetry(body?.trim() ?? 'the API is not reachable')
    await sleep(RETRY_MS)
  }
}
