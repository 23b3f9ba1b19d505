// Generates honest and fraudulent reviews, and records which are which. The same seed produces the same reviews.
import { setTimeout as sleep } from 'node:timers/promises'
import { seeded } from '../lib/seeded.js'
import { DAY_MS } from './review.js'

const COURSES = ['Kafka for beginners', 'Streams in practice', 'SQL joins', 'Event-driven design', 'Introducción a Kafka']
const PARTS = [
  ['Clear', 'Slow', 'Deep', 'Short', 'Funny', 'Dry'],
  ['examples', 'slides', 'exercises', 'videos', 'explanations'],
  ['helped me at work', 'need an update', 'are worth the price', 'could be louder', 'made me start over'],
]
const OFFERS = ['Download this whole course cheaper', 'Cheaper coupon: download this whole course', 'This whole course, cheaper, as a download']

/** @returns {{ review: object, isFraud: boolean }[]} */
export function generate(count, seed, courses = COURSES, now = Date.now()) {
  const { below, pick } = seeded(seed)
  const written = new Map()
  const links = new Map()
  return Array.from({ length: count }, (_, i) => {
    const course = pick(courses)
    const known = written.get(course) ?? []
    written.set(course, known)
    const kind = known.length > 0 && below(100) < 5 ? 'copied' : below(100) < 5 ? 'advertises' : null
    let text = `${PARTS.map(pick).join(' ')}, says reader ${seed}-${i}.`
    if (kind === 'copied') text = pick(known)
    else if (kind === 'advertises') {
      // After two advertisements with a link, the spammers omit the link.
      links.set(course, (links.get(course) ?? 0) + 1)
      text = `${pick(OFFERS)} from ${links.get(course) <= 2 ? 'https://example.com/' : 'seller '}${seed}-${i}`
    } else known.push(text)
    const review = {
      id: `${seed}-${i}`,
      course,
      account: `reader-${below(200)}`,
      stars: kind === null ? Math.min(5, 2 + below(5)) : 5,
      text,
      // Spread the reviews over four months, so that some are older than 90 days.
      writtenAt: now - below(120) * DAY_MS,
    }
    return { review, isFraud: kind !== null }
  })
}

/** Posts a review, and retries after a network error or a 503 response until the API has stored it. */
export async function post(url, review) {
  for (;;) {
    const response = await fetch(`${url}/reviews`, { method: 'POST', body: JSON.stringify(review) }).catch(() => null)
    if (response?.status === 201) return
    if (response !== null && response.status !== 503) throw new Error(await response.text())
    await sleep(200)
  }
}

/**
 * Posts the reviews of different courses concurrently. Each course's reviews stay in order, because a copy must arrive
 * after its original.
 */
export async function postAll(url, reviews) {
  const courses = new Set(reviews.map((review) => review.course))
  const posts = [...courses].map(async (course) => {
    for (const review of reviews) if (review.course === course) await post(url, review)
  })
  await Promise.all(posts)
}
