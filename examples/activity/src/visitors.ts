// Simulated visitors. They use the site over HTTP, as your browser does.
import { randomInt, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { request } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { ARTICLES } from './site.ts'

const CONCURRENT_VISITORS = 20
const SEARCHES = ['key', 'log', 'order']
const COMMENTS = ['Short and clear.', 'An example would help.', 'Now I get it.', 'More, please!']

/** Runs until the process exits. When a visitor leaves, a new one arrives. */
export async function simulateVisitors(siteUrl: string): Promise<void> {
  const keepVisiting = async () => {
    for (;;) await visit(siteUrl)
  }
  await Promise.all(Array.from({ length: CONCURRENT_VISITORS }, keepVisiting))
}

async function visit(siteUrl: string): Promise<void> {
  const headers = { cookie: `visitor=${randomUUID()}` }
  const open = async (path: string, form?: URLSearchParams) => {
    await sleep(randomInt(3000))
    const options = { method: form ? 'POST' : 'GET', headers, agent: false }
    const sent = request(`${siteUrl}/${path}`, options, (response) => response.resume())
    await once(sent.end(form?.toString()), 'close')
  }

  for (let remaining = randomInt(1, 8); remaining > 0; remaining--) {
    if (Math.random() < 0.4) await open(`search?q=${pick(SEARCHES)}`)
    const article = pick([...ARTICLES.keys()])
    await open(article)
    if (Math.random() < 0.12) await open(article, new URLSearchParams({ text: pick(COMMENTS) }))
  }
}

/** Returns a random item. Earlier items are more popular. */
function pick(items: string[]): string {
  return items[Math.floor(Math.random() ** 1.5 * items.length)]!
}
