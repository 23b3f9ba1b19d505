// Checks how a search is interpreted: as text or as an expression, and in the displayed time zone.
import assert from 'node:assert/strict'
import { type Check, create, send } from './scene.ts'

export const SEARCH_CHECKS: Readonly<Record<string, Check>> = {
  'searching: what finds nothing in one way is offered in the other': async (visitor, scene) => {
    await create(scene.kafka, 'meant', 1)
    await send(scene.kafka, 'meant', [{ value: '{"status":"Paid"}' }, { value: 'time > 5 s' }])
    const { page } = visitor
    const search = async (text: string) => {
      await visitor.open(`/topics/meant?q=${encodeURIComponent(text)}`)
    }
    await search('/^paid/i.test(value.status)')
    assert.equal(
      await page.getByTitle('Switch between text and expression search').textContent(),
      'expression',
    )
    await page.getByText('1 record found, 2 scanned').waitFor()
    await search('status == "Paid"')
    await visitor.button('Search as an expression')
    await page.getByText('try value.status').waitFor()
    await search('time > 5 s')
    await visitor.button('Search as text')
    await page.getByText('1 record found, 2 scanned').waitFor()
  },

  'searching: the Search page recognizes an expression': async (visitor, scene) => {
    await create(scene.kafka, 'guessed', 1)
    await send(scene.kafka, 'guessed', [{ value: '{"guess":29}' }, { value: 'time > 7 h' }])
    const { page } = visitor
    const search = async (text: string) => {
      await page.getByRole('searchbox').fill(text)
      await page.keyboard.press('Enter')
    }
    await visitor.open('/search')
    await search('value.guess > 28')
    await page.getByText('1 record found').waitFor()
    assert.equal(await page.getByLabel('Search for').inputValue(), 'expression')
    await search('vaule.guess > 28')
    await visitor.button('Search as an expression')
    await page.getByText('try value (').waitFor()
    await search('time > 7 h')
    await page.getByText('syntax error').waitFor()
    await visitor.button('Search as text')
    await page.getByText('1 record found').waitFor()
  },

  'searching: the panel shows the stored digits, and finds records by them': async (
    visitor,
    scene,
  ) => {
    const numbers = [
      '40.0',
      '0.1234567890123456789',
      '123456789012345678.90',
      '1e400',
      '9007199254740993',
    ]
    const value = `{${numbers.map((digits, i) => `"${9 - i}":${digits}`).join()}}`
    await create(scene.kafka, 'digits', 1)
    await send(scene.kafka, 'digits', [{ value }, { value: '{"9":41}' }])
    const { page } = visitor
    await visitor.open('/topics/digits?record=0:0')
    await page.locator('.json-number').first().waitFor()
    assert.deepEqual(await page.locator('.json-number').allTextContents(), numbers)
    await page.locator('.json-number').first().hover()
    await page.locator('.json-find').first().click()
    await page.getByText('1 record found, 2 scanned').waitFor()
  },

  'searching: times in an expression are those of the list, whose zone is shown': async (
    visitor,
    scene,
  ) => {
    await create(scene.kafka, 'zoned', 1)
    const messages = [21, 22].map((hour) => {
      return { value: `${hour} UTC`, timestamp: `${Date.UTC(2024, 11, 21, hour)}` }
    })
    await send(scene.kafka, 'zoned', messages)
    const own = await visitor.elsewhere({ timezoneId: 'America/New_York' })
    await own.open(`/topics/zoned?q=${encodeURIComponent("time >= '2024-12-21T16:30'")}`)
    await own.page.getByText('found, 2 scanned').waitFor()
    assert.deepEqual(await own.column(0), ['2024-12-21 17:00:00'])
    await own.page.getByRole('columnheader', { name: 'New York' }).waitFor()
    await own.button('More')
    await own.page.getByRole('menuitem', { name: 'Export' }).click()
    const to = await own.page.getByRole('link', { name: 'Download' }).getAttribute('href')
    const lines = (await (await fetch(scene.url + to)).text()).trim().split('\n')
    assert.deepEqual(
      lines.map((line) => JSON.parse(line).value),
      ['22 UTC'],
    )
    await own.leave()
  },
}
