// The tour of the lab, as `samsa learn` serves it: lessons, the sandbox, the menus and the handout.
import assert from 'node:assert/strict'
import type { Page } from 'playwright-core'
import type { Visitor } from '../visitor.ts'
import { audit, auditFully, auditStyles, shows, switchThemes } from './audit.ts'
import type { Setting } from './tour.ts'

export async function labTour({ start, visit }: Setting): Promise<void> {
  const run = await start('learn', '--no-open', '--port=0')
  const visitor = await visit(await run.printed(/lab +(http\S+)\s/))
  const { page } = visitor
  await page.getByRole('heading', { name: 'Samsa lab' }).waitFor()
  await auditStyles(page, 'src/addons/lab/page', 'src/addons/ui')
  await followLesson(visitor)
  await useSandbox(visitor)
  await useMenus(visitor)
  await useLanguages(visitor)

  await visitor.open('/?lang=en#seed=1')
  await page.locator('.watching .node').first().waitFor()
  await visitor.open('/?lang=en&handout')
  await shows(page.locator('.handout'), /Consumer groups/)
  await audit(page)
}

async function followLesson(visitor: Visitor): Promise<void> {
  const { page } = visitor
  await ready(page)
  await page.fill('[name="value"]', 'coffee')
  await visitor.button('Write')
  await page.locator('.cell.committed').getByText('coffee').first().waitFor()
  await visitor.button('Next step')
  await page.locator('.lesson[data-step="1"][data-done="false"]').waitFor()
  await speedUp(page)
  await visitor.button('Show me')
  await page.locator('.lesson[data-step="1"][data-done="true"]').waitFor()
  await pause(page)
  await auditFully(page)

  await page.selectOption('[name="lesson"]', { index: 2 })
  await page.getByRole('heading', { name: 'Consumer groups' }).waitFor()
  assert.equal(new URL(page.url()).search, '?lesson=03-groups')
  await page.goBack()
  await page.locator('.lesson[data-step="2"]').waitFor()
  assert.equal(await page.inputValue('[name="lesson"]'), '0')
  await page.goForward()
  await page.getByRole('heading', { name: 'Consumer groups' }).waitFor()
  await ready(page)
}

async function useSandbox(visitor: Visitor): Promise<void> {
  const { page } = visitor
  await visitor.open('/?lesson=none')
  await ready(page)
  await speedUp(page)
  await page.fill('[name="value"]', 'cocoa')
  await visitor.button('Write')
  await page.locator('.cell.committed').getByText('cocoa').first().waitFor()
  await page.click('[data-open="consumer"]')
  await visitor.button('Add')
  await page.locator('[data-act="leave consumer-1"]').waitFor()
  await page.click('[data-open="new topic"]')
  await page.fill('[name="topic-name"]', 'drinks')
  await visitor.button('Create')
  await page.locator('[data-log*="/drinks-0"]').first().waitFor()
  await page.click('[data-act="kill 3"]')
  await page.click('[data-act="start 3"]')
  await page.locator('[data-act="kill 3"]').waitFor()

  await pause(page)
  await page.locator('.cell button.value', { hasText: 'cocoa' }).first().click()
  await page.getByText(/^\d{4}-\d\d-\d\d [\d:.]+ UTC$/).waitFor()
  await auditFully(page)
  await page.click('[data-act="disk 1"]')
  await page.locator('[data-act="find"]').waitFor()
  await audit(page)
  await page.keyboard.press('Escape')
}

async function useMenus(visitor: Visitor): Promise<void> {
  const { page } = visitor
  for (const name of ['view', 'node 1', 'settings drinks', 'settings *', 'stream']) {
    await page.click(`[data-open="${name}"]`)
    await shows(page.locator('.popover .panel'), /\w/)
    await audit(page)
    await page.click(`[data-open="${name}"]`)
  }
  await switchThemes(page)
  const before = await page.innerText('.now')
  await page.click('[data-act="play"]')
  await page
    .locator('.now')
    .filter({ hasNotText: new RegExp(`^${before}$`) })
    .waitFor()
  await visitor.button('Glossary')
  await shows(page.locator('.glossary'), /high watermark/i)
  await page.keyboard.press('Escape')
  await visitor.button('Share this moment')
  assert.notEqual(new URL(page.url()).hash, '')
  await shows(page.locator('.share [role="status"]'), /samsa learn/)
}

/** The menu, the saved choice and the address each outrank the browser's language. */
async function useLanguages(visitor: Visitor): Promise<void> {
  const { page } = visitor
  const offers = (name: string) => page.getByRole('button', { name, exact: true }).waitFor()
  await visitor.button('Menu')
  await page.selectOption('[name="language"]', 'de')
  await offers('Schreiben')
  for (const [address, button] of [
    ['/?lesson=none', 'Schreiben'],
    ['/?lesson=none&lang=en', 'Write'],
    ['/?lesson=none&lang=de', 'Schreiben'],
  ] as const) {
    await visitor.open(address)
    await offers(button)
  }
  await audit(page)
}

async function ready(page: Page): Promise<void> {
  await page.locator('.node').first().waitFor()
  await page.locator('.caption progress').waitFor({ state: 'detached' })
}

async function speedUp(page: Page): Promise<void> {
  for (let i = 0; i < 2; i++) await page.click('[data-act="faster"]')
}

async function pause(page: Page): Promise<void> {
  await page.click('[data-act="play"]')
  await page.locator('[data-playing="false"]').waitFor()
}
