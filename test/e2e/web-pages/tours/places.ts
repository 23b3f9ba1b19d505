// Checks that Back returns to the same place in a view of the console. It knows nothing about the view.
import assert from 'node:assert/strict'
import { isDeepStrictEqual } from 'node:util'
import type { Page } from 'playwright-core'
import { poll, until } from '../../../support/until.ts'
import { NARROW, WAIT_MS, WIDE } from './audit.ts'

/** A phone and a wide window, which are so low that a view with little data scrolls too. */
const LOW_WINDOWS = [
  { ...NARROW, height: 380 },
  { ...WIDE, height: 190 },
]
/** A link to another view. */
const AWAY = 'nav[aria-label=Console] li a:not([aria-current])'

/** Scrolls the view and applies `keepsPlace`, on a phone and in a wide window. */
export async function keepsPlaceInAnyWindow(page: Page): Promise<void> {
  for (const window of LOW_WINDOWS) {
    await page.setViewportSize(window)
    await page.evaluate('audit.scrollHalfway()')
    await keepsPlace(page)
  }
  await page.setViewportSize(WIDE)
}

/** Waits until the view is long enough to scroll, and scrolls it. */
export async function scrollHalfway(page: Page): Promise<void> {
  await until('a long view', WAIT_MS, () => page.evaluate<boolean>('audit.scrollHalfway()'))
}

/** Opens another view, presses Back, and expects the same positions, sections and field values. */
export async function keepsPlace(page: Page): Promise<void> {
  const url = page.url()
  const title = await page.title()
  // A view may move while it loads, so this reads the place at the moment of the click.
  const before = await page.evaluate(
    `[audit.place(), document.querySelector('${AWAY}').click()][0]`,
  )
  await until('another view', WAIT_MS, async () => (await page.title()) !== title)
  await page.goBack()
  await until('the first view', WAIT_MS, async () => (await page.title()) === title)
  const read = () => page.evaluate('audit.place()')
  const after = await poll(WAIT_MS, read, (place) => isDeepStrictEqual(place, before))
  assert.deepEqual(
    after,
    before,
    `Back has lost the place in ${url}: ${JSON.stringify({ before, after })}`,
  )
}
