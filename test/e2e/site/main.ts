// Uses the built documentation site as a reader would. Run it with `npm run verify -- site`.
import { equal, match } from 'node:assert/strict'
import type { Page } from 'playwright-core'
import { open, search, visitSite } from './visit.ts'

/** Search terms, and the section that each must find. */
const TASKS = {
  'empty a topic': 'guides/terminal.html#empty-a-topic',
  tombstone: 'guides/terminal.html#write-a-tombstone',
  latency: 'reference/fixture.html#simulate-latency',
  poison: 'guides/terminal.html#skip-a-poison-record',
  'JSON Lines': 'guides/terminal.html#load-json-lines-or-csv',
}

/** Each check starts on the home page. */
const CHECKS: Record<string, (page: Page) => Promise<void>> = {
  async 'the home page is the README, with its pictures'(page) {
    await waitForTitle(page, 'Samsa')
    const loaded = 'document.images.length > 0 && [...document.images].every((i) => i.naturalWidth)'
    equal(await page.evaluate(loaded), true)
  },
  async 'search finds a section of a guide'(page) {
    await search(page, 'compaction without waiting')
    await page.locator('a.result[href*="guides/embedding.html#"]').first().click()
    await waitForTitle(page, 'Embedding a broker')
  },
  async 'search lists the heading of an everyday task first'(page) {
    for (const [text, address] of Object.entries(TASKS)) {
      await search(page, text)
      await page.locator(`.results li:first-child a.result[href$="${address}"]`).click()
      await page.locator('.VPLocalSearchBox').waitFor({ state: 'detached' })
    }
  },
  async 'the navigation bar shows the logo'(page) {
    await page.locator('.VPNavBarTitle img[src$="logo-light.svg"]').waitFor()
  },
  async "GitHub's syntax for a warning becomes a box"(page) {
    await open(page, 'docs/guides/terminal.html')
    match(await page.locator('main .warning').first().innerText(), /^WARNING\s+Deleting/)
  },
  async 'an HTML file has a page with its source'(page) {
    await open(page, 'source/examples/vehicles/src/login/form-html.html')
    await waitForTitle(page, 'login/form.html')
  },
  async "the lab's first lesson replicates a record"(page) {
    await page.locator('.VPNavBarMenu').getByText('Lab').click()
    await page.locator('.lesson[data-done="false"]').waitFor()
    await page.locator('[name="value"]').fill('coffee')
    await page.getByRole('button', { name: 'Write', exact: true }).click()
    await page.locator('.lesson[data-done="true"]').waitFor()
  },
  async 'a course page links into the source'(page) {
    await page.locator('.VPNavBarMenu').getByText('Course').click()
    await page.locator('.VPSidebar').getByText('Stage 1').click()
    await waitForTitle(page, 'Stage 1')
    await page.locator('main a[href*="src/net/connection.ts"]').first().click()
    await waitForTitle(page, 'src/net/connection.ts')
    match(await page.locator('main pre').innerText(), /export class/)
  },
  async 'an API page shows its example'(page) {
    await page.locator('.VPNavBarMenu').getByText('API').click()
    await waitForTitle(page, 'API reference')
    for (const name of ['samsa/testing', 'startKafka']) {
      await page.locator('main').getByRole('link', { name, exact: true }).click()
      await waitForTitle(page, name)
    }
    match(await page.locator('main').innerText(), /Promise<TestKafka>[^]*await startKafka\(/)
  },
  async 'the server redirects the root and folders without a trailing slash'(page) {
    const home = page.url()
    for (const [from, to] of [
      ['/', home],
      [home.slice(0, -1), home],
      ['lab?a=1', `${home}lab/?a=1`],
    ]) {
      equal((await page.request.get(from)).url(), to)
    }
  },
  async "a heading has GitHub's anchor"(page) {
    await open(page, 'docs/contributing/source-tour.html')
    equal(await page.locator('[id="2-the-connection-srcnetconnectionts"]').count(), 1)
  },
}

await visitSite(async (page) => {
  for (const [name, check] of Object.entries(CHECKS)) {
    await open(page, '.')
    await check(page)
    console.log(`ok ${name}`)
  }
})

function waitForTitle(page: Page, hasText: string) {
  return page.locator('main h1', { hasText }).waitFor()
}
