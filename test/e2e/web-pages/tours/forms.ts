// Uses a form as an impatient person, or a person on a bad network, would.
import assert from 'node:assert/strict'
import type { Locator, Page, Request, Route } from 'playwright-core'
import { until } from '../../../support/until.ts'
import { WAIT_MS } from './audit.ts'

/**
 * Double-clicks a button. The second click comes after `between` has resolved, and lands on
 * whatever is then in the button's place.
 */
export async function doubleClick(
  button: Locator,
  between: () => Promise<unknown> = () => nextFrame(button.page()),
): Promise<void> {
  await button.click()
  await between()
  await clickAgain(button.page())
}

/**
 * Double-clicks a button, and checks that the page sends one request to `url`, not counting GET
 * requests. The second click is tried both before and after the response.
 */
export async function submitsOnce(button: Locator, url: RegExp): Promise<void> {
  const page = button.page()
  const sent: Route[] = []
  const ended = new Set<Request>()
  const onEnd = (request: Request) => void ended.add(request)
  const hold = async (route: Route) => {
    if (route.request().method() === 'GET' || sent.push(route) > 1) await route.fallback()
  }
  // Chromium may report a response that the page has read as a stream as failed.
  page.on('requestfinished', onEnd).on('requestfailed', onEnd)
  await page.route(url, hold)
  await doubleClick(button, async () => {
    await until(`a request to ${url}`, WAIT_MS, async () => sent.length > 0)
    await clickAgain(page)
    await sent[0]!.fallback()
    await until(`a response from ${url}`, WAIT_MS, async () => ended.has(sent[0]!.request()))
    await nextFrame(page)
  })
  page.off('requestfinished', onEnd).off('requestfailed', onEnd)
  // Requests are reported in order, so a repeated one is counted before this one returns.
  await page.evaluate('fetch(location.href).then((response) => response.text())')
  await page.unroute(url, hold)
  assert.equal(sent.length, 1, `A double click sent ${sent.length} requests to ${url}`)
}

/** Holds Enter in a field, and checks that the page sends one request to `url`. */
export async function submitsOnceByKey(field: Locator, url: RegExp): Promise<void> {
  const page = field.page()
  let count = 0
  const onRequest = (request: Request) => void (count += Number(url.test(request.url())))
  page.on('request', onRequest)
  await field.focus()
  await Promise.all([page.waitForResponse(url), page.keyboard.down('Enter')])
  await nextFrame(page)
  await page.keyboard.down('Enter')
  await page.keyboard.up('Enter')
  await page.evaluate('fetch(location.href).then((response) => response.text())')
  page.off('request', onRequest)
  assert.equal(count, 1, `A held Enter sent ${count} requests to ${url}`)
}

/**
 * Lets the server carry out the next request to `url` that is not a GET request, and then drops
 * the response.
 */
export async function loseNextResponse(page: Page, url: RegExp): Promise<void> {
  let isLost = false
  await page.route(url, async (route) => {
    if (isLost || route.request().method() === 'GET') return route.fallback()
    isLost = true
    await route.fetch()
    // A tour accepts only this reason for a failed request.
    await route.abort('aborted')
  })
}

async function clickAgain(page: Page): Promise<void> {
  await page.mouse.down({ clickCount: 2 })
  await page.mouse.up({ clickCount: 2 })
  await nextFrame(page)
}

/** Waits until the page has rendered the current state. */
async function nextFrame(page: Page): Promise<void> {
  await page.evaluate('new Promise((done) => requestAnimationFrame(() => setTimeout(done)))')
}
