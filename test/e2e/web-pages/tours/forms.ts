// Uses a form as an impatient person, or a person on a bad network, would.
import assert from 'node:assert/strict'
import type { Locator, Page, Request, Route } from 'playwright-core'
import { until } from '../../../support/until.ts'
import { WAIT_MS } from './audit.ts'

/** Applies `actsOnce` to each visible form whose submit button is enabled. */
export async function formsActOnce(page: Page): Promise<void> {
  const dialog = page.locator('dialog:modal')
  const place = (await dialog.count()) > 0 ? dialog : page
  const submit = 'form :is(button:not([type=button], [type=reset]), [type=submit]):enabled:visible'
  for (const button of await place.locator(submit).all()) await actsOnce(button)
}

/**
 * Checks that each impatient way to press a button presses it once. The presses are counted at the
 * button and stopped there, so the check changes nothing, and suits any button of any page.
 */
export async function actsOnce(button: Locator): Promise<void> {
  const page = button.page()
  const name = await button.innerText()
  const counter = await button.evaluateHandle((element) => globalThis['audit'].countClicks(element))
  const check = async (gesture: string, least = 1) => {
    const count = await counter.evaluate((clicks) => clicks.take())
    assert.ok(count >= least && count <= 1, `${gesture} pressed "${name}" ${count} times`)
  }
  const field = button.locator('xpath=ancestor::form').locator(TEXT_FIELDS).first()
  // Enter in a field presses the form's first submit button.
  const isSubmit = await button.evaluate(
    (element) =>
      [...(element.form?.elements ?? [])].find(({ type }) => type === 'submit') === element,
  )
  for (const [gesture, keys] of Object.entries(KEY_GESTURES)) {
    await pressKeys(button, keys)
    await check(gesture)
    if (keys.key !== 'Enter' || !isSubmit || (await field.count()) === 0) continue
    await pressKeys(field, keys)
    // A field may use Enter for something else.
    await check(`${gesture} in a field`, 0)
  }
  await button.dblclick()
  await check('A double click')
  await button.evaluate((element) => globalThis['audit'].doubleTap(element))
  await check('A double tap')
  await counter.evaluate((clicks) => clicks.stop())
  await nextFrame(page)
}

interface Keys {
  readonly key: 'Enter' | ' '
  readonly isHeld: boolean
}

const TEXT_FIELDS = 'input:not([type=checkbox], [type=radio], [type=file], [type=range]):visible'
const KEY_GESTURES: Readonly<Record<string, Keys>> = {
  'A held Enter': { key: 'Enter', isHeld: true },
  'A double Enter': { key: 'Enter', isHeld: false },
  'A double Space': { key: ' ', isHeld: false },
}

/** Presses a key twice. The events carry their times, so the machine's speed does not matter. */
async function pressKeys(target: Locator, { key, isHeld }: Keys): Promise<void> {
  const page = target.page()
  const session = await page.context().newCDPSession(page)
  const text = key === 'Enter' ? '\r' : key
  const send = (type: 'keyDown' | 'keyUp', timestamp: number, autoRepeat = false) => {
    const event = { type, key, text, timestamp, autoRepeat }
    return session.send('Input.dispatchKeyEvent', {
      ...event,
      windowsVirtualKeyCode: text.charCodeAt(0),
    })
  }
  // A person arrives with Tab, which also ends the series of an earlier gesture.
  await page.keyboard.press('Tab')
  await target.focus()
  const now = Date.now() / 1000
  const first = now - (isHeld ? 1 : 0.15)
  await send('keyDown', first)
  if (!isHeld) await send('keyUp', first)
  await send('keyDown', now, isHeld)
  await send('keyUp', now)
  await session.detach()
}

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
