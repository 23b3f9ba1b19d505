// Checks that each form of an example acts once, and only on what its user saw. The checks know no
// form by name, so they also cover a new one.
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
