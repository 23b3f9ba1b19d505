// Checks that each form of an example acts once, and only on what its user saw. The checks know no
// form by name, so they also cover a new one.
import assert from 'node:assert/strict'
import type { Page } from 'playwright-core'
import { actsOnce } from './forms.ts'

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
 * Reloads the page with its script held back, and submits each form that needs the script. The
 * browser must not submit it instead, which would put its fields into the address.
 */
export async function formsWaitForScript(page: Page): Promise<void> {
  const address = page.url()
  const script = Promise.withResolvers<void>()
  await page.route('**/page.js', (route) => script.promise.then(() => route.fallback()))
  await page.reload({ waitUntil: 'commit' })
  await page.waitForFunction("document.readyState !== 'loading'")
  const fields = await page.locator('form:not([action]) input[required]:enabled').all()
  for (const field of fields) {
    const value = await field.inputValue()
    await field.fill('secret')
    await field.press('Enter')
    assert.equal(page.url(), address)
    await field.fill(value)
  }
  script.resolve()
  await page.waitForLoadState()
  await page.unroute('**/page.js')
  assert.equal(page.url(), address)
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
