// Simulates five visitors who read, search and comment. Checks that each topic contains their events, and that the site
// shows the correct counts.
import { check, pageState, summary } from '../../lib/checks.js'
import { readTopic } from '../../lib/samsa.js'
import { seeded } from '../../lib/seeded.js'

const { pick } = seeded(1)
const url = `http://localhost:${process.env.PAGE_PORT}`
const visit = async (path, visitor, options) =>
  (await fetch(url + path, { headers: { cookie: `visitor=${visitor}` }, redirect: 'manual', ...options })).text()
const done = { 'page-views': [], searches: [], comments: [] }
const counts = new Map()

for (let i = 0; i < 200; i++) {
  const [visitor, topic] = [pick(['a', 'b', 'c', 'd', 'e']), pick(['page-views', 'page-views', 'searches', 'comments'])]
  const [article, words, text] = [pick(['topics', 'partitions', 'groups']), pick(['log', 'key', 'größe']), `comment ${i}`]
  const [event, activity, path, options] = {
    'page-views': [{ article }, `read ${article}`, `/${article}`],
    searches: [{ words }, `searched for ${words}`, `/search?q=${words}`],
    comments: [{ article, text }, `commented on ${article}`, `/${article}`, { method: 'POST', body: new URLSearchParams({ text }) }],
  }[topic]
  await visit(path, visitor, options)
  done[topic].push(`${visitor} ${JSON.stringify(event)}`)
  counts.set(activity, (counts.get(activity) ?? 0) + 1)
}

const inOrder = (a, b) => (a < b ? -1 : 1)
for (const [topic, events] of Object.entries(done)) {
  const look = async () => (await readTopic(topic)).map(({ key, value }) => `${key} ${JSON.stringify(value)}`).toSorted(inOrder)
  await check(`${topic} has each of its events once`, look, events.toSorted(inOrder))
}
const shown = async () => new Map((await pageState(url)).top)
await check('the site shows the counts', shown, counts)

await visit('/topics', 'a', { method: 'POST', body: new URLSearchParams({ text: '<b>bold</b>' }) })
await check('a comment reaches the page unchanged', async () => (await pageState(url)).comments.topics.at(-1), '<b>bold</b>')
await check('HTML in a search query is escaped', async () => (await visit('/search?q=<em>', 'b')).includes('<em>'), false)
summary()
