// Draws the statistics, and the comments of the open article.
import { create, fill, onState } from '../../lib/live.js'

onState(({ total, top, online, traffic, comments }) => {
  const peak = Math.max(...traffic)
  // The last window is still filling, so the rate comes from the one before it.
  fill(document, {
    online,
    rate: traffic.at(-2),
    total: total.toLocaleString(),
    peak: `peak ${peak}/s`,
  })

  const windows = traffic.map((count) => withSize(create('window', {}), count / (peak || 1)))
  document.querySelector('#chart').replaceChildren(...windows)

  const rows = top.map(([activity, count]) => {
    const row = create('activity', { activity, count: count.toLocaleString() })
    row.dataset.verb = activity.split(' ')[0]
    return withSize(row, count / top[0][1])
  })
  document.querySelector('#top').replaceChildren(...rows)

  const list = document.querySelector('#comments')
  const texts = comments[list?.dataset.article] ?? []
  list?.replaceChildren(...texts.toReversed().map((text) => create('comment', { text })))
})

function withSize(element, fraction) {
  element.style.setProperty('--size', fraction)
  return element
}
