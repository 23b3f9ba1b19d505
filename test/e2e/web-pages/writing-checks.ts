// Checks producing from the console. A resent record must have the same bytes, and an import must
// not duplicate records after a failure.
import assert from 'node:assert/strict'
import { call, type Check, create, type Scene, send } from './scene.ts'
import type { Visitor } from './visitor.ts'

async function sendAgain(visitor: Visitor, scene: Scene, topic: string): Promise<void> {
  await visitor.open(`/topics/${topic}`)
  await visitor.page.locator('.rows [role=rowgroup] [role=row]').first().click()
  await visitor.button('Resend')
  const value = visitor.page.getByRole('textbox', { name: 'Value', exact: true })
  assert.ok((await value.inputValue()).length < 100_000, 'the value is in the field')
  await visitor.button('Produce')
  await visitor.page.getByText('Produced to partition 0 at offset 1').waitFor()
  const [first, second] = await Promise.all(
    [0, 1].map(async (offset) => {
      const { key, value, headers } = await call(scene, 'record', { topic, partition: 0, offset })
      return { key, value, headers }
    }),
  )
  assert.deepEqual(second, first)
}

async function choose(visitor: Visitor, topic: string, text: string): Promise<void> {
  await visitor.open(`/topics/${topic}`)
  await visitor.button('More')
  await visitor.page.getByRole('menuitem', { name: 'Import' }).click()
  const file = { name: 'thirty.jsonl', mimeType: 'text/plain', buffer: Buffer.from(text) }
  await visitor.page.locator('input[type=file]').setInputFiles(file)
}

async function countOf(scene: Scene, topic: string): Promise<number> {
  return (await call(scene, 'topicFigures', { topics: [topic] })).records[0]
}

/** The 28th record exceeds Kafka's default max.message.bytes. */
const THIRTY = Array.from({ length: 30 }, (_, n) => {
  return JSON.stringify({ value: n === 27 ? 'x'.repeat(1_200_000) : `${n}` })
}).join('\n')

export const WRITING_CHECKS: Readonly<Record<string, Check>> = {
  'writing: headers with bytes, null or no name are sent again as they were': async (
    visitor,
    scene,
  ) => {
    await create(scene.kafka, 'again', 1)
    const headers = [
      ['bytes', { base64: '/wCA' }],
      ['null', null],
      ['', { text: 'no name' }],
    ]
    const draft = { key: { text: '' }, value: { text: 'a\r\nb' }, partition: 0, timestamp: null }
    await call(scene, 'produce', { topic: 'again', records: [{ ...draft, headers }] })
    await sendAgain(visitor, scene, 'again')
  },

  'writing: more headers than the list has are sent again too': async (visitor, scene) => {
    await create(scene.kafka, 'sixty', 1)
    const headers = Object.fromEntries(Array.from({ length: 60 }, (_, n) => [`h${n}`, `${n}`]))
    await send(scene.kafka, 'sixty', [{ value: 'v', headers }])
    await sendAgain(visitor, scene, 'sixty')
  },

  'writing: 5 MB are sent again without entering a field': async (visitor, scene) => {
    await create(scene.kafka, 'five', 1, { 'max.message.bytes': '20000000' })
    await send(scene.kafka, 'five', [{ value: 'x'.repeat(5_000_000) }])
    await sendAgain(visitor, scene, 'five')
  },

  'writing: an import that fails says how far it came, and the rest is sent alone': async (
    visitor,
    scene,
  ) => {
    await create(scene.kafka, 'thirty', 1)
    await choose(visitor, 'thirty', THIRTY)
    await visitor.button(/^Import/)
    const alert = visitor.page.getByRole('dialog').getByRole('alert')
    assert.match((await alert.textContent())!, /^Record 28 .*MESSAGE_TOO_LARGE/)
    await visitor.page.getByText('27 of 30 imported').waitFor()
    await call(scene, 'changeSetting', {
      topic: 'thirty',
      name: 'max.message.bytes',
      value: '2000000',
    })
    await choose(visitor, 'thirty', THIRTY)
    await visitor.button('Import the remaining 3')
    await visitor.page.getByText('30 of 30 imported. Done.').waitFor()
    assert.equal(await countOf(scene, 'thirty'), 30)
  },

  'writing: a refused record can be left out of an import': async (visitor, scene) => {
    await create(scene.kafka, 'without', 3)
    await choose(visitor, 'without', THIRTY)
    await visitor.button(/^Import/)
    await visitor.button('Skip record 28')
    await visitor.page.getByText('29 of 30 imported, 1 skipped. Done.').waitFor()
    assert.equal(await countOf(scene, 'without'), 29)
  },

  'writing: of lines that were written in part, the others stay in the form': async (
    visitor,
    scene,
  ) => {
    await create(scene.kafka, 'lines', 1, { 'max.message.bytes': '200' })
    await visitor.open('/topics/lines')
    await visitor.button('Produce')
    const value = visitor.page.getByRole('textbox', { name: 'Value', exact: true })
    await value.fill(`a\nb\n${'x'.repeat(300)}\nc`)
    await visitor.page.getByLabel('One record per line').check()
    await visitor.button('Produce 4 records')
    const alert = visitor.page.getByRole('dialog').getByRole('alert')
    assert.match((await alert.textContent())!, /2 of 4 records were produced/)
    assert.equal(await value.inputValue(), `${'x'.repeat(300)}\nc`)
    assert.equal(await countOf(scene, 'lines'), 2)
  },
}
