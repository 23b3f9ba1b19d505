// Draws the ratings and the latest fraudulent reviews, and follows the visitor's own review.
import { onSubmit, request } from '../../lib/actions.js'
import { create, fill, onState } from '../../lib/live.js'

const form = document.querySelector('form')
/** The course of the visitor's last review. */
let reviewed

onState(({ databaseName, problem = '', valid, frauds, courses, latest }) => {
  fill(document, { databaseName, problem, valid, frauds })
  document.querySelector('#problem').hidden = problem === ''
  document.querySelector('#courses').replaceChildren(...courses.map(createCourse))
  document.querySelector('#latest').replaceChildren(...latest.map((one) => create('fraud', one)))
  // Replacing the options would close their list while the visitor chooses.
  const names = document.querySelector('#names')
  if (names.children.length === courses.length) return
  names.replaceChildren(...courses.map(({ course }) => new Option(course, course)))
})

onSubmit(form, async ({ course, account, stars, text }, trail, id) => {
  // The fraud filter drops a review whose ID it has seen, so a retry cannot count twice.
  const review = { id, course, account, stars: Number(stars), text }
  const { partition, offset } = await request('POST', '/api/reviews', review)
  trail.passed('reviews', `Stored in partition ${partition} at offset ${offset}.`)

  const verdict = () => request('GET', `/verdict?${new URLSearchParams({ course, id })}`)
  const { reason } = await trail.waitFor('the fraud filter', verdict)
  if (reason !== null) {
    return trail.passed('reviews-fraud', `Flagged: ${reason}. The rating stays the same.`, 'bad')
  }
  trail.passed('reviews-valid', 'The fraud filter has accepted it.')

  reviewed = course
  const rating = await trail.waitFor('the statistics', async () => (await verdict())?.rating)
  const summary = `${rating.average.toFixed(2)} from ${countOf(rating.reviews)}`
  trail.passed('statistics-all-time', `The rating is now ${summary}.`)
})

function createCourse({ course, average, reviews, recentAverage, recentReviews }) {
  const row = create('course', { course })
  row.classList.toggle('reviewed', course === reviewed)
  row.append(createRating(average, reviews), createRating(recentAverage, recentReviews))
  return row
}

function createRating(average, reviews) {
  if (average === null) return create('rating', { average: 'None' })
  const cell = create('rating', { average: average.toFixed(2), reviews: countOf(reviews) })
  cell.style.setProperty('--size', `${average * 20}%`)
  return cell
}

function countOf(reviews) {
  return `${reviews} ${reviews === 1 ? 'review' : 'reviews'}`
}
