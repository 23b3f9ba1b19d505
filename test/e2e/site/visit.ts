// Serves the last build of the documentation site, and opens it in Chromium.
import { deepEqual } from 'node:assert/strict'
import type { Page } from 'playwright-core'
import { startProgram } from '../../support/program.ts'
import { startBrowser } from '../web-pages/visitor.ts'

const WAIT_MS = 60_000

/** Rejects if the visit causes a page error, a failed request or a request outside the site. */
export async function visitSite(visit: (page: Page) => Promise<void>) {
  const browser = await startBrowser()
  const args = ['site/main.mjs', '--serve-only', '--port', '0']
  const server = startProgram(process.execPath, args, { logFile: 'logs/site-server.log' })
  const problems: string[] = []
  try {
    const [baseURL] = await server.line(/http:\S+/, WAIT_MS)
    const context = await browser.newContext({ baseURL, locale: 'en-US' })
    context.setDefaultTimeout(WAIT_MS)
    await context.route(
      (url) => !url.href.startsWith(baseURL),
      (route) => {
        problems.push(`request outside the site: ${route.request().url()}`)
        return route.abort()
      },
    )
    context.on('weberror', (error) => problems.push(error.error().message))
    context.on('console', (line) => {
      if (line.type() === 'error') problems.push(`${line.text()} ${line.location().url}`)
    })
    await visit(await context.newPage())
    deepEqual(problems, [])
    console.log(`ok no errors, and no request outside ${baseURL}`)
  } finally {
    await browser.close()
    await server.stop()
  }
}

/** Opens a page, and waits until Vue has made it interactive. */
export async function open(page: Page, path: string) {
  await page.goto(path)
  await page.waitForFunction('document.querySelector("#app").__vue_app__ !== undefined')
}

export async function search(page: Page, text: string) {
  await page.getByRole('button', { name: 'Search' }).click()
  await page.locator('#localsearch-input').fill(text)
  await page.locator('a.result').first().waitFor()
}
