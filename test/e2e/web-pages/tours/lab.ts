// The tour of the lab, as `samsa learn` serves it: lessons, the sandbox, the menus and the handout.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import type { Page } from 'playwright-core'
import { poll } from '../../../support/until.ts'
import type { Visitor } from '../visitor.ts'
import {
  audit,
  auditFully,
  auditStyles,
  NARROW,
  shows,
  switchThemes,
  WAIT_MS,
  WIDE,
} from './audit.ts'
import { actsOnce, doubleClick, formsActOnce } from './forms.ts'
import { expectOffsetsOfCluster, share } from './lab-cluster.ts'
import type { Setting } from './tour.ts'

const SIDEWAYS_PHONE = { width: 720, height: 360 }
const SOURCE = 'src/addons/lab/page'
/** The actions of all forms, in the order in which `useSandbox` submits them. */
const FORMS = ['write', 'consume', 'create', 'set', 'grow', 'seek', 'tune', 'stream', 'find']

export async function labTour({ start, visit, scratch }: Setting): Promise<void> {
  const run = await start('learn', '--no-open', '--port=0')
  const visitor = await visit(await run.printed(/lab +(http\S+)\s/))
  const { page } = visitor
  await page.getByRole('heading', { name: 'Samsa lab' }).waitFor()
  await auditStyles(page, SOURCE, 'src/addons/ui')
  await followLesson(visitor)
  await pressShortcuts(visitor)
  await dropResponseOnPhone(visitor)
  await useSandbox(visitor)
  await useMenus(visitor)
  await useKeyboard(visitor)
  await useLanguages(visitor)

  await visitor.open('/?lang=en#seed=1')
  await page.locator('.watching .node').first().waitFor()
  await visitor.open('/?lang=en&handout')
  await shows(page.locator('.handout'), /Consumer groups/)
  await audit(page)

  const own = path.join(scratch, 'shop.md')
  writeFileSync(own, '# Our shop\ntopic: orders\n\n## Look\nask: Who leads?\nanswer: Node 1.\n')
  const url = await (await start('learn', own, '--no-open', '--port=0')).printed(/lab +(http\S+)\s/)
  await page.goto(new URL('/?lang=en', url).href)
  await shows(page.locator('[name="lesson"]'), /^Our shop ✓ 1\. .* 3\. Consumer groups/)
  await page.goto(new URL('/?lang=en&handout', url).href)
  await shows(page.locator('.handout'), /Our shop .* 3\. Consumer groups .* shop\.1 Who leads/)
}

async function dropResponseOnPhone(visitor: Visitor): Promise<void> {
  const { page } = visitor
  await page.setViewportSize(NARROW)
  await visitor.open('/?lesson=21&step=1')
  await ready(page)
  await speedUp(page)
  await page.selectOption('[name="acks"]', '1')
  await page.click('[data-act="write"]')
  await page.locator('.writes .good').waitFor()
  await pause(page)
  const response = page.locator('.message.reply[title^="Produce"]')
  for (let i = 0; i < 5 && (await response.count()) === 0; i++)
    await page.click('[data-act="back"]')
  await page.keyboard.press('Tab')
  await response.focus()
  const outline = "getComputedStyle(document.querySelector('.message:focus span')).outlineStyle"
  assert.equal(await page.evaluate(outline), 'solid')
  await page.keyboard.press('Enter')
  await visitor.button('Drop message')
  await page.locator('.side').waitFor({ state: 'detached' })
  await page.locator('.lesson[data-done="true"]').waitFor()
  await page.getByRole('button', { name: 'Next step' }).click()
  await page.setViewportSize(WIDE)
}

async function followLesson(visitor: Visitor): Promise<void> {
  const { page } = visitor
  await ready(page)
  await speedUp(page)
  await page.fill('[name="value"]', 'coffee')
  await formsActOnce(page)
  await visitor.button('Write')
  await page.locator('.cell.committed').getByText('coffee').first().waitFor()
  await page.locator('.lesson[data-step="0"][data-done="true"]').waitFor()
  await page.reload()
  await ready(page)
  await speedUp(page)
  assert.equal(await page.getAttribute('.lesson', 'data-done'), 'true')
  assert.equal(await page.title(), `${await page.innerText('.step h1')} · Samsa lab`)
  await doubleClick(page.getByRole('button', { name: 'Next step' }))
  await page.locator('.lesson[data-step="1"][data-done="false"] h2:focus').waitFor()
  await visitor.button('Show me')
  await page.locator('.lesson[data-step="1"][data-done="true"]').waitFor()
  await pause(page)
  await auditFully(page)
  await page.setViewportSize(SIDEWAYS_PHONE)
  await audit(page)
  const { height } = (await page.locator('.step').boundingBox())!
  assert.ok(height > 100, `The step's text is only ${height} px high`)
  await page.setViewportSize(WIDE)

  await page.selectOption('[name="lesson"]', { index: 2 })
  await page.getByRole('heading', { name: 'Consumer groups' }).waitFor()
  assert.equal(new URL(page.url()).search, '?lesson=03-groups&step=1')
  await page.goBack()
  await page.locator('.lesson[data-step="1"][data-done="true"]').waitFor()
  assert.equal(await page.inputValue('[name="lesson"]'), '0')
  await page.goForward()
  await page.getByRole('heading', { name: 'Consumer groups' }).waitFor()
  await ready(page)
}

/** Presses each key that docs/guides/learning.md names. */
async function pressShortcuts(visitor: Visitor): Promise<void> {
  const { page } = visitor
  const press = async (key: string, result: string) => {
    await page.keyboard.press(key)
    await page.locator(result).waitFor()
  }
  await visitor.open('/?lesson=07&step=2')
  await ready(page)
  await speedUp(page)
  await press('n', '.lesson[data-done="true"]')
  await page.locator('[data-playing="false"]').waitFor()
  await press('n', '.lesson[data-step="2"]')
  await press('p', '.lesson[data-step="1"]')
  await press('f', ':root:fullscreen')
  await press('PageUp', '.lesson[data-step="0"]')
  await press('PageDown', '.lesson[data-step="1"]')
  await press('f', ':root:not(:fullscreen)')
  await press('Space', '[data-playing="false"]')

  const time = async () => Number(await page.inputValue('.track input'))
  for (const [key, direction] of [
    ['ArrowLeft', -1],
    ['ArrowRight', 1],
  ] as const) {
    const before = await time()
    await page.keyboard.press(key)
    assert.equal(
      Math.sign((await poll(WAIT_MS, time, (now) => now !== before)) - before),
      direction,
    )
  }
  await press('Space', '[data-playing="true"]')
}

async function useSandbox(visitor: Visitor): Promise<void> {
  const { page } = visitor
  const submit = async (act: string, panel?: string, fields: Record<string, string> = {}) => {
    if (panel !== undefined) await page.click(`[data-open="${panel}"]`)
    for (const [name, text] of Object.entries(fields)) await page.fill(`[name="${name}"]`, text)
    const button = page.locator(`[data-act="${act}"]`)
    await actsOnce(button)
    await doubleClick(button)
  }
  await visitor.open('/?lesson=none')
  await ready(page)
  await speedUp(page)
  await submit('write', undefined, { value: 'cocoa' })
  await page.locator('.cell.committed').getByText('cocoa').first().waitFor()
  await submit('consume', 'consumer', { group: 'shop' })
  await page.locator('.cell.next .sign.committed').waitFor()
  await page.fill('[name="value"]', 'milk')
  await page.keyboard.press('Enter')
  await page.locator('.client .seen').getByText('milk').waitFor()
  await page.locator('.cell.next .sign.committed').waitFor()
  await pause(page)
  await expectOffsetsOfCluster(page)
  await page.locator('.cell button.value', { hasText: 'milk' }).first().click()
  await shows(page.locator('.side'), /offset 1\b.* \d{4}-\d\d-\d\d [\d:.]+ UTC/i)
  await auditFully(page)
  await page.click('.side [data-act="close"]')

  await page.click('[data-act="play"]')
  await submit('create', 'new topic', { 'topic-name': 'drinks' })
  await page.locator('[data-log*="/drinks-0"]').first().waitFor()
  await submit('set', 'settings drinks', { 'setting-value': '2' })
  await submit('grow', 'settings drinks', { partitions: '2' })
  await page.locator('[data-log*="/drinks-1"]').first().waitFor()
  await pause(page)
  await submit('seek', 'seek consumer-1', { 'seek-to': 'latest' })
  await submit('tune', 'group shop')
  await submit('stream', 'stream')
  await submit('kill 3')
  await page.click('[data-act="start 3"]')
  await page.locator('[data-act="kill 3"]').waitFor()
  await page.click('[data-act="disk 1"]')
  await submit('find', undefined, { offset: '0' })
  await audit(page)

  const readActs = async () => (await share(page)).acts.map(({ act }) => act.do)
  const acts = await poll(WAIT_MS, readActs, (done) => done.includes('find'))
  assert.deepEqual(acts, FORMS.toSpliced(2, 0, 'write').toSpliced(-1, 0, 'kill', 'start'))
  const sources = readdirSync(SOURCE, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.tsx'))
    .map((name) => readFileSync(`${SOURCE}/${name}`, 'utf8'))
  assert.equal(sources.join().match(/<form\b/g)!.length, FORMS.length, 'Add the new form to FORMS')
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
  const glossary = page.getByRole('button', { name: 'Glossary' })
  const place = await glossary.boundingBox()
  await visitor.button('Share this moment')
  await shows(page.locator('.share [role="status"]'), /samsa learn/)
  assert.deepEqual(await glossary.boundingBox(), place)
  await glossary.click()
  await shows(page.locator('.glossary'), /high watermark/i)
}

/** A button that removes itself passes the focus to a neighbour, which a held Enter does not press. */
async function useKeyboard(visitor: Visitor): Promise<void> {
  const { page } = visitor
  await visitor.open('/?lesson=none')
  await ready(page)
  await page.focus('[data-act="kill 2"]')
  await page.keyboard.down('Enter')
  await page.locator('[data-act="start 2"]:focus').waitFor()
  await page.keyboard.down('Enter')
  await page.keyboard.up('Enter')
  await page.click('[data-open="consumer"]')
  await page.press('[data-act="consume"]', 'Enter')
  await page.locator('[data-open="consumer"]:focus').waitFor()
  await page.locator('[data-open="seek consumer-1"]').waitFor()
  assert.equal(await page.locator('[data-act="start 2"]').count(), 1)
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
