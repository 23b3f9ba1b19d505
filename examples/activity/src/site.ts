// A small website that tracks what its visitors do. It does not know who reads the events.
import { randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import type { WebRequest, WebResponse } from '../../lib/web.ts'
import type { Events, Track } from './events.ts'

export const ARTICLES = new Map([
  ['topics', 'A topic is a named log. Reading a record does not remove it.'],
  ['partitions', 'Records with the same key go to the same partition and stay in order.'],
  ['groups', 'The members of a group share the partitions. Each group receives every record.'],
])
const MAX_TEXT_LENGTH = 200
const MAX_REMEMBERED_COMMENTS = 1000
const LAYOUT = readFileSync(new URL('../public/index.html', import.meta.url), 'utf8')

/** Returns the site's request handler. `warn` is called for each event that is lost. */
export function createSite(track: Track, warn: (error: unknown) => void) {
  const sentComments = new Map<string, Promise<void>>()

  /** A browser that gets no response posts its form again, with the ID that the site gave it. */
  async function trackOnce(id: string | null, visitor: string, comment: Events['comments']) {
    const key = JSON.stringify([id ?? randomUUID(), comment])
    const sent = sentComments.get(key) ?? track('comments', visitor, comment)
    sentComments.set(key, sent)
    const [oldest = ''] = sentComments.keys()
    if (sentComments.size > MAX_REMEMBERED_COMMENTS) sentComments.delete(oldest)
    await sent.catch((error: unknown) => {
      sentComments.delete(key)
      throw error
    })
  }

  return async ({ method, url, cookie, form }: WebRequest): Promise<WebResponse | undefined> => {
    const visitor = /\bvisitor=([\w-]{1,40})/.exec(cookie)?.[1] ?? randomUUID()
    const page = (title: string, html: string): WebResponse => ({
      status: 200,
      headers: { 'content-type': 'text/html; charset=utf-8', 'set-cookie': `visitor=${visitor}` },
      body: LAYOUT.replace('<!-- site -->', () => `<h2>${escapeHtml(title)}</h2>${html}`),
    })

    if (url.pathname === '/') return page('Kafka in three articles', articleList(''))

    if (url.pathname === '/search') {
      const words = (url.searchParams.get('q') ?? '').slice(0, MAX_TEXT_LENGTH).toLowerCase()
      // Tracking is not awaited, so it can neither delay the page nor make it fail.
      track('searches', visitor, { words }).catch(warn)
      return page(`Articles with "${words}"`, articleList(words))
    }

    const article = url.pathname.slice(1)
    if (!ARTICLES.has(article)) return undefined

    if (method === 'POST') {
      const text = (form.get('text') ?? '').slice(0, MAX_TEXT_LENGTH)
      // A comment must not be lost, so the response waits for Kafka's acknowledgment.
      await trackOnce(form.get('id'), visitor, { article, text })
      return { status: 303, headers: { location: url.pathname } }
    }

    track('page-views', visitor, { article }).catch(warn)
    return page(`About ${article}`, articleBody(article))
  }
}

function articleList(words: string): string {
  const items = [...ARTICLES]
    .filter(([name, text]) => `${name} ${text}`.toLowerCase().includes(words))
    .map(([name, text]) => `<li><a href="/${name}">About ${name}</a><p>${text}</p></li>`)
  return items.length > 0 ? `<ul>${items.join('')}</ul>` : '<p>No article matches.</p>'
}

function articleBody(article: string): string {
  return `<p>${ARTICLES.get(article)}</p>
    <form method="post" class="row">
      <input name="id" type="hidden" value="${randomUUID()}">
      <input name="text" aria-label="Your comment" maxlength="${MAX_TEXT_LENGTH}" required>
      <button>Comment</button>
    </form>
    <h3>Latest comments</h3>
    <ul id="comments" data-article="${article}"></ul>`
}

function escapeHtml(text: string): string {
  return text.replaceAll(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`)
}
