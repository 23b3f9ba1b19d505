// Looks at an example's page wide and narrow, dark and light.
import assert from 'node:assert/strict'
import axe from 'axe-core'
import type { Page } from 'playwright-core'

const WIDTHS = { narrow: 360, wide: 1200 }

/** Checks the accessibility and the width of each view, and saves it as PREFIX-SIZE-SCHEME.png. */
export async function inspectPage(page: Page, prefix: string): Promise<void> {
  await page.getByRole('heading', { level: 1 }).click()
  await page.evaluate(axe.source)
  for (const [size, width] of Object.entries(WIDTHS)) {
    for (const colorScheme of ['dark', 'light'] as const) {
      await page.setViewportSize({ width, height: 640 })
      await page.emulateMedia({ colorScheme })
      await page.screenshot({ path: `${prefix}-${size}-${colorScheme}.png`, fullPage: true })
      const { violations } = await page.evaluate<axe.AxeResults>('axe.run()')
      const found = violations.map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`)
      assert.deepEqual(found, [])
      assert.equal(await page.evaluate('document.documentElement.scrollWidth'), width)
    }
  }
}
