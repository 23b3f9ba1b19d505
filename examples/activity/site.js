// A small website that writes its visitors' activity to Kafka, with one topic for each type of activity. It reads the
// results of counts.js from two topics, and keeps the latest value for each key in memory.
import { randomUUID } from 'node:crypto'
import { createServer } from 'node:http'
import { Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../lib/application.js'
import { connectProducer } from '../lib/kafka.js'

const ARTICLES = {
  topics: 'A topic is a named log. Reading a record does not remove it.',
  partitions: 'A topic is divided into partitions. Records with the same key go to the same partition and stay in order.',
  groups: 'The members of a consumer group share the partitions. Each group receives every record.',
}
const MAX_TEXT_LENGTH = 200

const builder = new StreamsBuilder()
builder.globalTable('activity-counts', { key: Serdes.string, value: Serdes.long, as: 'counts' })
builder.globalTable('latest-comments', { key: Serdes.string, value: Serdes.json(), as: 'comments' })
const streams = await runTopology(builder.build(), 'site')
const counts = streams.getKeyValueStore('counts', Serdes.string, Serdes.long)
const comments = streams.getKeyValueStore('comments', Serdes.string, Serdes.json())
const producer = await connectProducer()

/** Sends an event keyed by visitor, so that all of a visitor's events in a topic go to the same consumer. */
const track = (topic, visitor, event) => producer.send({ topic, messages: [{ key: visitor, value: JSON.stringify(event) }] })

const escaped = (text) => text.replaceAll(/[&<>"]/g, (char) => `&#${char.charCodeAt(0)};`)
const list = (items) => (items.length === 0 ? '<p>None.</p>' : `<ul>${items.map((item) => `<li>${item}</li>`).join('')}</ul>`)
const links = (names) => list(names.map((name) => `<a href="/${name}">${name}</a>`))

function page(title, content) {
  const top = [...counts.all()].toSorted(([, a], [, b]) => b - a).slice(0, 15)
  return `<!doctype html><html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
    <title>${escaped(title)}</title>
    <style>:root { color-scheme: light dark } input, button { font: inherit } input { width: 10rem }
      body { font: 16px/1.5 system-ui; max-width: 40rem; margin: 2rem auto; padding: 0 1rem; overflow-wrap: anywhere }</style>
    <form action="/search"><a href="/">Home</a> <input name="q" aria-label="Search terms" required> <button>Search</button></form>
    <h1>${escaped(title)}</h1>${content}
    <h2>Most frequent activity</h2>${list(top.map(([activity, count]) => `${count} × ${escaped(activity)}`))}`
}

async function readForm(request) {
  let text = ''
  // One character takes up to 12 bytes when URL-encoded. Input beyond the limit is read and discarded.
  for await (const chunk of request.setEncoding('utf8')) text = (text + chunk).slice(0, 16 * MAX_TEXT_LENGTH)
  return new URLSearchParams(text)
}

async function handle(request, visitor) {
  const url = new URL(request.url, 'http://localhost')
  const article = url.pathname.slice(1)
  if (article === '') return [200, page('Kafka in three sentences', links(Object.keys(ARTICLES)))]
  if (article === 'search') {
    const words = (url.searchParams.get('q') ?? '').slice(0, MAX_TEXT_LENGTH).toLowerCase()
    // Tracking is fire-and-forget, so it can neither delay the page nor make it fail.
    track('searches', visitor, { words }).catch(console.error)
    const found = Object.keys(ARTICLES).filter((name) => ARTICLES[name].toLowerCase().includes(words))
    return [200, page(`Articles with "${words}"`, links(found))]
  }
  if (!Object.hasOwn(ARTICLES, article)) return [404, page('Page not found', '')]
  if (request.method === 'POST') {
    // Comments must not be lost, so wait for Kafka's acknowledgment before responding.
    await track('comments', visitor, { article, text: ((await readForm(request)).get('text') ?? '').slice(0, MAX_TEXT_LENGTH) })
    return [200, page('Thank you', `<a href="/${article}">Back to the article</a>`)]
  }
  track('page-views', visitor, { article }).catch(console.error)
  const form = `<form method="post"><input name="text" aria-label="Comment" maxlength="${MAX_TEXT_LENGTH}" required> <button>Comment</button></form>`
  return [200, page(article, `<p>${ARTICLES[article]}</p><h2>Comments</h2>${list((comments.get(article) ?? []).map(escaped))}${form}`)]
}

createServer(async (request, response) => {
  const visitor = /\bvisitor=([\w-]{1,40})/.exec(request.headers.cookie ?? '')?.[1] ?? randomUUID()
  const [status, html] = await handle(request, visitor).catch((error) => [503, page('Try again', escaped(error.message))])
  response.writeHead(status, { 'content-type': 'text/html; charset=utf-8', 'set-cookie': `visitor=${visitor}` }).end(html)
}).listen(Number(process.env.PAGE_PORT ?? 8080), 'localhost', () => console.log('the HTTP server is running'))
