// Checks that each form of an example acts once, and only on what its user saw. The checks know no
// form by name, so they also cover a new one.
import assert from 'node:assert/strict'
import type { Locator, Page } from 'playwright-core'

const FIELDS = 'input:not([type=checkbox], [type=radio]):enabled:visible'

/** Presses each enabled button of the view in every impatient way. */
export async function buttonsActOnce(page: Page): Promise<void> {
  const names = new Set<string>()
  for (const button of await page.locator('button:enabled:visible').all()) {
    // A list has the same button in each row.
    const name = await button.innerText()
    if (!names.has(name)) await actsOnce(button)
    names.add(name)
  }
}

/**
 * Tries each request that changes or deletes a row with an outdated version first, which the server
 * must reject. Returns the list to which the violations are added.
 */
export async function watchVersions(page: Page): Promise<string[]> {
  const violations: string[] = []
  // The routes of a page come first, and fall back to those of its context.
  await page.context().route('**/api/**', async (route) => {
    const request = route.request()
    if (['GET', 'POST'].includes(request.method())) return route.fallback()
    const name = `${request.method()} ${request.url()}`
    const { 'if-match': version, 'idempotency-key': _id, ...headers } = request.headers()
    if (version === undefined) violations.push(`${name} has no If-Match header`)
    const response = await route.fetch({ headers: { ...headers, 'if-match': '"outdated"' } })
    if (response.status() !== 412) {
      violations.push(`${name} with an outdated version got status ${response.status()}`)
    }
    await route.fallback()
  })
  return violations
}

/** Counts the clicks that reach the button, and stops them there, so that nothing changes. */
async function actsOnce(button: Locator): Promise<void> {
  const name = await button.innerText()
  const counter = await button.evaluateHandle((element) => {
    const clicks = { count: 0, listening: new AbortController() }
    element.addEventListener(
      'click',
      (event) => {
        clicks.count++
        event.preventDefault()
        event.stopImmediatePropagation()
      },
      { capture: true, signal: clicks.listening.signal },
    )
    return clicks
  })
  let expected = 0
  const check = async (gesture: string, done: Promise<unknown>) => {
    await done
    const count = (await counter.evaluate((clicks) => clicks.count)) - expected++
    assert.equal(count, 1, `${gesture} pressed "${name}" ${count} times`)
  }
  await check('A held Enter', pressTwice(button, 'Enter', true))
  await check('A double Enter', pressTwice(button, 'Enter', false))
  await check('A double Space', pressTwice(button, ' ', false))
  if (
    await button.evaluate(
      (element) => element.form?.querySelector(':default:is(button)') === element,
    )
  ) {
    const field = button.locator('xpath=ancestor::form').locator(FIELDS).first()
    if ((await field.count()) > 0) await check('Enter in a field', pressTwice(field, 'Enter', true))
  }
  await check('A double click', button.dblclick())
  await check('A double tap', doubleTap(button))
  await counter.evaluate((clicks) => clicks.listening.abort())
}

/** The events carry their times, so the machine's speed does not matter. */
async function pressTwice(target: Locator, key: 'Enter' | ' ', isHeld: boolean): Promise<void> {
  const page = target.page()
  const session = await page.context().newCDPSession(page)
  const text = key === 'Enter' ? '\r' : key
  const event = { key, text, windowsVirtualKeyCode: text.charCodeAt(0) }
  const send = (type: 'keyDown' | 'keyUp', timestamp: number, autoRepeat = false) =>
    session.send('Input.dispatchKeyEvent', { ...event, type, timestamp, autoRepeat })
  // Another key separates this gesture from the last one.
  await page.keyboard.press('Shift')
  await target.focus()
  const now = Date.now() / 1000
  const first = now - (isHeld ? 1 : 0.15)
  await send('keyDown', first)
  if (!isHeld) await send('keyUp', first)
  await send('keyDown', now, isHeld)
  await send('keyUp', now)
  await session.detach()
}

/** Sends the events of a browser that numbers both taps as first clicks. */
function doubleTap(button: Locator): Promise<void> {
  return button.evaluate((element) => {
    const { PointerEvent } = element.ownerDocument.defaultView
    const tap = { pointerType: 'touch', detail: 1, bubbles: true, cancelable: true }
    const types = ['pointerdown', 'click', 'pointerdown', 'click']
    // An event gets its time when it is created.
    const events = types.map((type) => new PointerEvent(type, tap))
    for (const event of events) element.dispatchEvent(event)
  })
}
