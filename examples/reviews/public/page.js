// Draws the rating of each course, and the latest fraudulent reviews.
import { create, fill, onState } from '../../lib/live.js'

onState(({ databaseName, problem = '', valid, frauds, courses, latest }) => {
  fill(document, { databaseName, problem, valid, frauds })
  document.querySelector('#problem').hidden = problem === ''
  document.querySelector('#courses').replaceChildren(...courses.map(createCourse))
  document.querySelector('#latest').replaceChildren(...latest.map((one) => create('fraud', one)))
})

function createCourse({ course, average, reviews, recentAverage, recentReviews }) {
  const row = create('course', { course })
  row.append(createRating(average, reviews), createRating(recentAverage, recentReviews))
  return row
}

function createRating(average, reviews) {
  if (average === null) return create('rating', { average: 'None' })
  const count = `${reviews} ${reviews === 1 ? 'review' : 'reviews'}`
  const cell = create('rating', { average: average.toFixed(2), reviews: count })
  cell.style.setProperty('--size', `${average * 20}%`)
  return cell
}
