// Checks slow typing while the page refreshes its data. The typed text must stay in the field, and
// must be the value that is submitted.
import assert from 'node:assert/strict'
import type { Locator } from 'playwright-core'
import { until } from '../../support/until.ts'
import { call, type Check, commit, create, numbered, send, WAIT_MS } from './scene.ts'
import type { Visitor } from './visitor.ts'

/** Waits until the page has received and rendered the next response to the API call it polls. */
async function refreshed({ page }: Visitor, query: string): Promise<void> {
  await (await page.waitForResponse(`**/api/${query}`)).finished()
  await page.evaluate('new Promise((drawn) => requestAnimationFrame(() => setTimeout(drawn, 50)))')
}

/** Types the pieces and waits for a refresh after each. */
async function typeSlowly(visitor: Visitor, field: Locator, query: string, pieces: string[]) {
  await field.selectText()
  for (const piece of pieces) {
    await visitor.page.keyboard.type(piece)
    await refreshed(visitor, query)
  }
}

/** For each form: its page, the API call that the page polls, and the clicks that open the form. */
const FORMS = [
  ['/topics', 'topics', []],
  ['/topics', 'topics', ['New topic']],
  ['/topics/fields', 'topic', []],
  ['/topics/fields', 'topic', ['Produce', '+ Header']],
  ['/topics/fields', 'topic', ['More', 'Clone topic']],
  ['/topics/fields', 'topic', ['More', 'Delete topic']],
  ['/topics/fields?from=offset:0', 'topic', []],
  ['/topics/fields/settings', 'settings', ['Edit retention.ms']],
  ['/groups', 'groups', []],
  ['/groups?group=fields', 'group', ['Reset offsets']],
] as const

export const TYPING_CHECKS: Readonly<Record<string, Check>> = {
  'typing: the topic that was typed is the one that is reset': async (visitor, scene) => {
    for (const topic of ['orders', 'payments']) {
      await create(scene.kafka, topic, topic === 'orders' ? 2 : 1)
      await send(scene.kafka, topic, numbered(1, 5))
    }
    await commit(scene.kafka, 'both', 'orders', { 0: 5, 1: 0 })
    await commit(scene.kafka, 'both', 'payments', { 0: 5 })
    const { page } = visitor
    await visitor.open('/groups?group=both')
    await visitor.button('Reset offsets')
    const topic = page.getByRole('combobox', { name: 'Topic' })
    await topic.fill('orders')
    // Select partition 1, which the topic that is typed next does not have.
    await page.getByRole('dialog').locator('select').first().selectOption('1')
    await typeSlowly(visitor, topic, 'group', ['pay', 'ments'])
    assert.equal(await topic.inputValue(), 'payments')
    await visitor.button('Reset 1 partition of payments')
    await page.getByRole('dialog').waitFor({ state: 'detached' })
    const { offsets } = await call(scene, 'group', { group: 'both' })
    assert.deepEqual(
      offsets.map((each) => `${each.topic} ${each.committed}`),
      ['orders 5', 'orders 0', 'payments 0'],
    )
  },

  'typing: an offset and a time count when they are whole': async (visitor, scene) => {
    await create(scene.kafka, 'slowly', 1)
    const at = (n: number) => `${Date.UTC(2024, 2, 5, 10, n)}`
    const messages = Array.from({ length: 200 }, (_, n) => ({ value: `${n}`, timestamp: at(n) }))
    await send(scene.kafka, 'slowly', messages)
    const own = await visitor.elsewhere({ timezoneId: 'UTC', locale: 'en-US' })
    const { page } = own
    await own.open('/topics/slowly')
    await page.getByLabel('Start position').selectOption('offset')
    const offset = page.getByRole('spinbutton', { name: 'Offset' })
    await typeSlowly(own, offset, 'topic', ['1', '65'])
    assert.equal(await offset.inputValue(), '165')
    await page.keyboard.press('Enter')
    await until('from 165 on', WAIT_MS, async () => (await own.column(4))[0] === '165')
    await page.getByLabel('Start position').selectOption('time')
    const time = page.locator('input[type=datetime-local]')
    await time.focus()
    const before = page.url()
    // The browser's own language decides whether the field has AM and PM.
    for (const piece of ['03052', '024\t10', '3000A']) {
      await page.keyboard.type(piece)
      await refreshed(own, 'topic')
      assert.equal(page.url(), before)
    }
    await own.button('Go')
    await until('from 10:30 on', WAIT_MS, async () => (await own.column(4))[0] === '30')
    await own.leave()
  },

  'typing: no refresh touches any field': async (visitor, scene) => {
    await create(scene.kafka, 'fields', 1)
    await commit(scene.kafka, 'fields', 'fields', { 0: 0 })
    const { page } = visitor
    const lost: string[] = []
    for (const [path, query, clicks] of FORMS) {
      await visitor.open(path)
      for (const name of clicks) {
        const item = page.getByRole('menuitem', { name })
        await (clicks[0] === 'More' && name !== 'More' ? item.click() : visitor.button(name))
      }
      const place = page.locator(clicks.length === 0 ? 'main' : 'dialog')
      const fields = place.locator('input.field, textarea')
      await fields.first().waitFor()
      for (const field of await fields.all()) {
        await typeSlowly(visitor, field, query, ['1'])
        await page.keyboard.type('2')
        const value = await field.inputValue()
        if (value !== '12') lost.push(`${path} ${clicks.join(', ')}: ${value}`)
      }
    }
    assert.deepEqual(lost, [])
  },
}
