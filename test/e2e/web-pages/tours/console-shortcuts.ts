// Presses each shortcut that the console's help lists.
import assert from 'node:assert/strict'
import type { Visitor } from '../visitor.ts'
import { shows } from './audit.ts'

/** The topic keys must have three records in partition 0. This stops the page's clock. */
export async function pressShortcuts(visitor: Visitor): Promise<void> {
  const { page } = visitor
  const { keyboard } = page
  // A dialog loses its role when it closes, but blocks the shortcuts until its element is removed.
  const dialog = page.locator('dialog')
  const panel = page.locator('.panel')
  const close = async () => {
    await keyboard.press('Escape')
    await dialog.waitFor({ state: 'detached' })
  }
  const checks: Readonly<Record<string, () => Promise<void>>> = {
    async 'Ctrl K'() {
      await keyboard.press('Control+k')
      await dialog.getByRole('heading', { name: 'Find' }).waitFor()
      await close()
    },
    async '/'() {
      await keyboard.press('/')
      await page.locator('[type=search]:focus').waitFor()
      await keyboard.press('Escape')
    },
    async '↑ ↓'() {
      for (const [key, offset] of [
        ['ArrowDown', 2],
        ['ArrowDown', 1],
        ['ArrowUp', 2],
      ] as const) {
        await keyboard.press(key)
        await shows(page.locator('.row.selected'), new RegExp(` 0 ${offset} `))
      }
    },
    async Enter() {
      await keyboard.press('Control+k')
      await dialog.getByRole('combobox').fill('keys')
      await dialog.getByRole('option', { name: 'keys topic', selected: true }).waitFor()
      await keyboard.press('Enter')
      await dialog.waitFor({ state: 'detached' })
      await panel.waitFor({ state: 'detached' })
    },
    async Esc() {
      await page.getByRole('row', { name: 'bob' }).click()
      await panel.waitFor()
      await keyboard.press('Escape')
      await panel.waitFor({ state: 'detached' })
    },
    async L() {
      for (const pressed of [false, true]) {
        await keyboard.press('l')
        await page.getByRole('button', { name: 'Live', pressed }).waitFor()
      }
    },
    async P() {
      await keyboard.press('p')
      await dialog.getByRole('heading', { name: 'Produce to keys' }).waitFor()
      await close()
    },
  }
  // The prefix `g` expires, so a slow machine must not delay the second key.
  const now = Date.now()
  await page.clock.setFixedTime(now)
  await visitor.open('/topics/keys')
  await page.getByRole('button', { name: 'Produce', exact: true }).waitFor()
  await visitor.column(0, 3)
  await keyboard.press('?')
  await dialog.waitFor()
  const keys = await dialog.locator('dt').allTextContents()
  const meanings = await dialog.locator('dd').allTextContents()
  assert.deepEqual(
    keys.filter((key) => !key.startsWith('G ')),
    Object.keys(checks),
  )
  await close()
  for (const [at, key] of keys.entries()) {
    if (key in checks) await checks[key]!()
    else {
      await keyboard.type(key.replace(' ', '').toLowerCase())
      const name = meanings[at]!.replace('Go to ', '')
      await page.getByRole('heading', { level: 1, name, exact: true }).waitFor()
      // This view focuses its field, which would receive the next shortcut as text.
      if (name === 'Search') await page.locator('[type=search]:focus').blur()
    }
  }
  const before = page.url()
  await keyboard.press('g')
  await page.clock.setFixedTime(now + 5000)
  await keyboard.press('t')
  assert.equal(await page.evaluate('location.href'), before, 'The prefix g did not expire')
}
