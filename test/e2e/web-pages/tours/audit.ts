// The checks that apply to every view of every page. in-page.js has their part in the browser.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import type { Locator, Page } from 'playwright-core'
import { poll } from '../../../support/until.ts'

/** Only a broken page takes this long. */
export const WAIT_MS = Number(process.env['PAGE_WAIT_MS'] ?? 120_000)
export const WIDE = { width: 1280, height: 800 }
export const NARROW = { width: 390, height: 800 }

/** Waits until the visible text matches. Each run of white space counts as one space. */
export async function shows(place: Locator, pattern: RegExp): Promise<void> {
  const read = async () => (await place.innerText()).replaceAll(/\s+/g, ' ').trim()
  assert.match(await poll(WAIT_MS, read, (text) => pattern.test(text)), pattern)
}

/** Checks that the view is complete and readable, has no overlapping text, and fits the window. */
export async function audit(page: Page): Promise<void> {
  const checks = ['contentDefects', 'overflow', 'overlappingTexts', 'unreadableTexts']
  const defects = `[${checks.map((check) => `...audit.${check}()`).join()}]`
  // A view may need a frame to adapt, or be in a transition. A defect lasts.
  const found = await poll(
    WAIT_MS,
    () => page.evaluate<string[]>(defects),
    ({ length }) => length === 0,
  )
  assert.deepEqual(found, [], `Defects in ${page.url()}:\n${found.join('\n')}`)
}

/** Like `audit`, but also on a phone in the dark theme. It also requests the local links. */
export async function auditFully(page: Page): Promise<void> {
  await page.setViewportSize(NARROW)
  await page.emulateMedia({ colorScheme: 'dark' })
  await audit(page)
  await page.setViewportSize(WIDE)
  await page.emulateMedia({ colorScheme: 'light' })
  await audit(page)
  for (const link of await localLinks(page)) {
    assert.equal((await page.request.get(link)).status(), 200, `The link to ${link} is broken`)
  }
}

/** Like `audit`, but on a phone. */
export async function auditOnPhone(page: Page): Promise<void> {
  await page.setViewportSize(NARROW)
  await audit(page)
  await page.setViewportSize(WIDE)
}

/** Returns the targets of the visible links to this machine, without their fragments. */
export async function localLinks(page: Page): Promise<string[]> {
  const links = await page.evaluate<string[]>('audit.links()')
  const local = links.filter((link) => /^http:\/\/(localhost|127\.0\.0\.1)\b/.test(link))
  return [...new Set(local.map((link) => link.split('#')[0]!))]
}

/**
 * Checks that the page applies every style sheet in these source folders, and that the sources
 * define each CSS variable that has no fallback.
 */
export async function auditStyles(page: Page, ...folders: string[]): Promise<void> {
  const files = folders.flatMap((folder) =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((name) => /\.(css|js|tsx?)$/.test(name))
      .map((name) => ({ name, text: readFileSync(path.join(folder, name), 'utf8') })),
  )
  const sheets = files.filter(({ name }) => name.endsWith('.css'))
  assert.notEqual(sheets.length, 0, `No style sheet in ${folders.join(' or ')}`)
  const selectors = await page.evaluate<string[]>('audit.selectors()')
  const applied = new Set(selectors.join(' ').match(/[.#][\w-]+/g))
  const defined = new Set(files.flatMap(({ text }) => text.match(/--[\w-]+(?=[:'])/g) ?? []))
  for (const { name, text } of sheets) {
    const missing = text.match(/^[.#][\w-]+/gm)?.filter((selector) => !applied.has(selector)) ?? []
    assert.deepEqual(missing, [], `The page lacks the rules of ${name} for ${missing.join(' ')}`)
    const unknown = text.match(/(?<=var\()--[\w-]+(?=\))/g)?.filter((one) => !defined.has(one))
    assert.deepEqual(unknown ?? [], [], `${name} uses the undefined ${unknown?.join(' ')}`)
  }
}

/** Presses the theme button of Samsa's own pages until the page is dark, and then light again. */
export async function switchThemes(page: Page): Promise<void> {
  const press = (theme: string) => page.getByRole('button', { name: `Theme: ${theme}` }).click()
  const ground = () => page.evaluate<string>('getComputedStyle(document.body).backgroundColor')
  const light = await ground()
  await press('system')
  await press('light')
  assert.notEqual(await poll(WAIT_MS, ground, (color) => color !== light), light)
  await audit(page)
  await press('dark')
  assert.equal(await poll(WAIT_MS, ground, (color) => color === light), light)
}
