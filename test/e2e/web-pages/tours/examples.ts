// The tours of the examples' pages, as `samsa example run` serves them. They pass with and without
// the optional servers Mosquitto and InfluxDB.
import assert from 'node:assert/strict'
import type { APIResponse, Locator, Page, Route } from 'playwright-core'
import { pageState } from '../../../../examples/lib/checks.js'
import { poll } from '../../../support/until.ts'
import { openWallet, printedKey } from '../../package/systems/crypto.ts'
import type { Run } from '../../package/systems/run.ts'
import { logInOnPage } from '../../package/systems/vehicles.ts'
import { auditFully, auditStyles, shows, WAIT_MS } from './audit.ts'
import { buttonsActOnce, formsWaitForScript, watchVersions } from './example-forms.ts'
import { doubleClick, loseNextResponse, submitsOnce, submitsOnceByKey } from './forms.ts'
import { readTable, showsRows } from './tables.ts'
import type { Setting, Tour } from './tour.ts'

type Use = (page: Page, run: Run, expectStatus: Setting['expectStatus']) => Promise<void>

export const EXAMPLE_TOURS: Readonly<Record<string, Tour>> = {
  vehicles: exampleTour('vehicles', async (page, run, expectStatus) => {
    const main = page.getByRole('main')
    await page.getByLabel('User name').waitFor()
    await auditView(page)
    await page.getByLabel('User name').fill('sam')
    await page.getByLabel('Password').fill(await run.printed(/Password +(\S+)\s/))
    await clickTwiceBeforeResponse(button(page, 'Log in'))
    await shows(main, /Cars: [1-9]\d*\./)
    await page.locator('.map .car').first().waitFor()
    await auditStyles(page, 'examples/vehicles/public', 'examples/lib')
    await auditView(page)

    await page.getByRole('link', { name: 'Cars', exact: true }).click()
    await page.getByLabel('Device', { exact: true }).fill('car-51')
    await page.getByLabel('Model').fill('Beetle')
    await retryAfterLostResponse(button(page, 'Register'), /api\/devices$/)
    await showsRows(page.getByRole('table'), { Car: /^car-51 Beetle/ })
    await auditView(page)
    await page.evaluate('scrollTo(0, document.body.scrollHeight)')
    await page.getByRole('link', { name: 'car-01' }).dispatchEvent('click')
    assert.equal(
      await poll(
        WAIT_MS,
        () => page.evaluate('scrollY'),
        (y) => y === 0,
      ),
      0,
    )
    await shows(main, /^car-01 · .* km\/h .*Oil life .*Suggestions \S.*Trips of car-01 .*Alerts/)
    await showsRows(page.getByRole('table').first(), {
      Start: /\d\d:\d\d:\d\d$/,
      Duration: / min$/,
      Distance: / km$/,
      'Top speed': / km\/h$/,
    })
    await page.locator('.chart .speeds[d*=L]').waitFor({ state: 'attached' })
    await auditView(page)
    await page.getByRole('link', { name: 'People' }).click()
    await shows(main, /olga · owner.*Add a user/)
    await page.getByLabel('User name').fill('otto')
    await page.getByLabel('Full name').fill('Otto')
    await page.getByLabel('Password').fill('long enough')
    await retryAfterLostResponse(button(page, 'Add'), /api\/users$/)
    const otto = page.getByRole('listitem').filter({ hasText: /^Otto/ })
    await submitsOnce(otto.getByRole('button', { name: 'Lock' }), /api\/users\/otto$/)
    await shows(otto, /otto · owner .* locked/)
    await auditView(page)
    await page.getByRole('link', { name: 'Logs' }).click()
    await shows(main, /^Log search is off/)
    // The view of a car may be polling while its device is removed.
    for (const car of ['car-04', 'car-51']) expectStatus(404, `/api/devices/${car}`)
    expectStatus(412, '/api/devices/')
    await manageDevices(page)
    await page.getByRole('button', { name: 'Log out' }).click()
    await logInOnPage(page, 'olga', await run.printed(/Password +(\S+)\s/))
    await stepOutdatedLimit(page)
    await untickWhileDisconnected(page)
    await setLimits(page)
    await page.evaluate(`location.hash = 'Cars/car-04'`)
    await shows(page.getByRole('alert'), /device car-04 not found/)
    assert.equal((await callDevice(page, 'car-04', { speedLimit: 10 })).status(), 404)
  }),

  crypto: liveTour('crypto', async (page, run, expectStatus) => {
    await showsRows(page.getByRole('table'), {
      Pair: /^BTC\/USD \d+ exchanges$/,
      Lowest: /^[\d,.]+ [A-Z]/,
      Highest: /^[\d,.]+ [A-Z]/,
      'Mean price in 2 s': /^[\d,.]+$/,
      'Prediction error': /^[\d.]+ % naive/,
    })
    await page.locator('#waiting').waitFor({ state: 'hidden' })
    await changes(page, '#pairs')
    const priceOf = (cell: string) => parseFloat(cell.replaceAll(',', ''))
    for (const { Lowest, Highest } of await readTable(page.getByRole('table'))) {
      assert.ok(priceOf(Lowest!) <= priceOf(Highest!), `${Lowest} is above ${Highest}`)
    }
    await page.locator('polyline.low[points]').first().waitFor({ state: 'attached' })
    await shows(page.locator('#collector'), /^collector-\d is active/)
    expectStatus(401, '/api/account')
    expectStatus(422, '"amount":71')
    expectStatus(422, '"amount":72')
    await useWallets(page, run)
  }),

  reviews: liveTour('reviews', async (page, run) => {
    await page.getByText('Live from PostgreSQL').waitFor()
    const body = JSON.stringify({ account: 'ann', course: 'Brewing', stars: 3 })
    const response = await fetch(await run.printed(/API +(http\S+)\s/), { method: 'POST', body })
    assert.equal(response.status, 201)
    await shows(page.getByRole('main'), /[1-9]\d* valid reviews.* Brewing 3\.00 1 review 3\.00 1 /)
    await shows(page.getByRole('main'), /[1-9]\d* flagged as fraud \S.* · /)

    const write = async (stars: string, text: string) => {
      await page.getByLabel('Course').fill('Brewing')
      await page.getByRole('radio', { name: stars }).check()
      await page.getByRole('textbox', { name: 'Review' }).fill(text)
    }
    await write('5 stars', 'I learned a lot from this course.')
    await retryAfterLostResponse(button(page, 'Post review'), /api\/reviews$/)
    await shows(
      page.locator('.trail'),
      /^This was a retry .* reviews-valid .* 4\.00 from 2 reviews/,
    )
    const old = JSON.stringify({ account: 'bob', course: 'Brewing', stars: 1, writtenAt: 0 })
    await fetch(await run.printed(/API +(http\S+)\s/), { method: 'POST', body: old })
    await showsRows(page.getByRole('table'), {
      Course: 'Brewing',
      'All time': '3.00 3 reviews',
      'Last 90 days': '4.00 2 reviews',
    })
    await write('1 star', 'Better at www.example.com')
    await submitsOnce(button(page, 'Post review'), /api\/reviews$/)
    await shows(page.locator('.trail'), /^reviews Stored .* reviews-fraud Flagged: advertises/)

    await write('3 stars', '')
    await page.route(/verdict/, (route) => route.abort('aborted'), { times: 1 })
    await button(page, 'Post review').click()
    await shows(page.locator('.trail'), /^reviews Stored .* did not respond/)
    await auditView(page)
    await submitsOnce(button(page, 'Post review'), /api\/reviews$/)
    await shows(page.locator('.trail'), /^This was a retry .* 3\.00 from 4 reviews/)
  }),

  'smart-meter': liveTour('smart-meter', async (page) => {
    await shows(page.getByRole('main'), /^Meter 90296857 .*\d\.\d+ kW .*Meter 90296858 /)
    const name = 'Water heater of meter 90296858'
    await submitsOnce(page.getByRole('switch', { name, checked: false }), /relay$/)
    await page.getByRole('switch', { name, checked: true }).waitFor()
    // A paused page would never show the meter's confirmation.
    await button(page, 'Pause').click()
    await page.getByRole('switch', { name }).click()
    await page.getByRole('switch', { name, checked: false }).waitFor()
    await shows(page.locator('.quarters').first(), /\d\d:\d\d \d\.\d+/)
  }),

  // Simulated visitors would soon push the comment out of the list.
  activity: liveTour('activity --no-visitors', async (page) => {
    await page.getByLabel('Search terms').fill('named log')
    await clickTwiceBeforeResponse(button(page, 'Search'))
    await shows(page.locator('#site'), /Articles with "named log" About topics [^.]*\.[^.]*\.$/)
    await page.getByRole('link', { name: 'About topics' }).click()
    await page.getByLabel('Your comment').fill('Well put')
    await clickTwiceBeforeResponse(button(page, 'Comment'))
    await page.locator('#comments').getByText('Well put').waitFor()
    // The article is viewed again after the comment.
    await shows(page.locator('#traffic'), /Events in total 4 .*peak \d/)
    await shows(page.locator('#top'), /^\D*topics 2 \D* 1 \D* 1$/)
    await page.locator('#chart .bar').last().waitFor({ state: 'attached' })
  }),
}

/** Gives one of Omar's cars to Dan, who is in Olga's family, and removes the new device. */
async function manageDevices(page: Page): Promise<void> {
  await page.evaluate(`location.hash = 'Cars/car-05'`)
  await page.getByText('Trips of car-05').waitFor()
  const user = page.getByRole('combobox', { name: 'User' })
  await shows(page.getByRole('form', { name: 'Device' }), /deletes its speed limit and geofence/)
  await callDevice(page, 'car-05', { user: 'olga', speedLimit: 20 })
  await button(page, 'Reassign').click()
  await shows(page.locator('.trail'), /^car-05 was changed elsewhere/)
  const kept = await (await callDevice(page, 'car-05')).json()
  assert.deepEqual([kept.user, kept.speedLimit, await user.inputValue()], ['olga', 20, 'olga'])
  await user.selectOption('dan')
  await retryAfterLostResponse(button(page, 'Reassign'), /car-05$/)
  await shows(
    page.locator('.trail'),
    /^This was a retry .* car-05 belongs to dan, .* devices-valid/,
  )
  await repeatLostChange(button(page, 'Reassign'), (name) => user.selectOption(name), 'olga', 'dan')
  await shows(page.locator('.trail'), /^devices car-05 belongs to olga/)
  assert.equal((await (await callDevice(page, 'car-05')).json()).user, 'olga')
  await page.evaluate(`location.hash = 'Cars/car-51'`)
  await page.getByText('Trips of car-51').waitFor()
  // The first question is declined, and the second is accepted.
  await page.evaluate('{ let questions = 0; confirm = () => ++questions > 1 }')
  await button(page, 'Remove device').click()
  await submitsOnce(button(page, 'Remove device'), /car-51$/)
  await shows(page.locator('.trail'), /^devices A tombstone has deleted car-51/)
}

async function stepOutdatedLimit(page: Page): Promise<void> {
  await page.getByRole('link', { name: 'Cars', exact: true }).click()
  const limit = page.getByLabel('Speed limit of car-02')
  const stored = async () => (await (await callDevice(page, 'car-02')).json()).speedLimit
  await limit.waitFor()
  await callDevice(page, 'car-02', { speedLimit: 20 })
  await limit.press('ArrowDown')
  await shows(page.getByRole('alert'), /^car-02 was changed elsewhere/)
  assert.deepEqual([await stored(), await limit.inputValue()], [20, '20'])

  // The page's own steps do not outdate each other, even before the first has a response.
  const { promise: stepped, resolve } = Promise.withResolvers<void>()
  await page.route(/car-02$/, (route) => stepped.then(() => route.fallback()))
  for (let step = 0; step < 3; step++) await limit.press('ArrowUp')
  resolve()
  assert.equal(await poll(WAIT_MS, stored, (value) => value === 50), 50)
}

async function untickWhileDisconnected(page: Page): Promise<void> {
  const isActive = page.getByLabel('car-02 is active')
  const disconnect = (route: Route) => route.abort('aborted')
  await page.route('**/api/**', disconnect)
  await isActive.click()
  await shows(page.getByRole('alert'), /Waiting for the current values/)
  assert.equal(await isActive.count(), 0)
  await page.unroute('**/api/**', disconnect)
  assert.equal(await isActive.isChecked(), true)
}

/** Loses the response for the value `lost`, saves `other`, and then submits `lost` again. */
async function repeatLostChange(
  submit: Locator,
  enter: (value: string) => Promise<unknown>,
  lost: string,
  other: string,
): Promise<void> {
  const trail = submit.page().locator('.trail')
  await loseNextResponse(submit.page(), /api\/devices/)
  for (const [value, result] of [
    [lost, /The outcome is unknown/],
    [other, /was changed elsewhere/],
    [other, new RegExp(`^devices .*${other}`)],
    [lost, new RegExp(`devices .*${lost}`)],
  ] as const) {
    await enter(value)
    await submit.click()
    await shows(trail, result)
  }
}

/** Reads or changes a device as another tab of the same user would. */
async function callDevice(page: Page, id: string, change?: object): Promise<APIResponse> {
  const headers = { authorization: `Bearer ${await page.evaluate('sessionStorage.token')}` }
  const url = new URL(`/api/devices/${id}`, page.url()).href
  return page.request.fetch(url, { headers, method: change ? 'PATCH' : 'GET', data: change })
}

async function setLimits(page: Page): Promise<void> {
  await page.getByRole('link', { name: 'Map' }).click()
  const cars = page.getByRole('combobox', { name: 'Car' })
  await shows(cars, /^car-01 car-02 car-03 car-05$/)
  // A parked car sends nothing for a minute.
  const moving = await page.locator('.car:not(.parked)').first().getAttribute('data-car')
  await cars.selectOption(moving!)
  const trail = page.locator('.trail')
  // The rejected form then shows the current limits.
  const saveAfterChangeElsewhere = async (change: object) => {
    assert.ok((await callDevice(page, moving!, change)).ok())
    await page.getByLabel('Speed limit').fill('40')
    await button(page, 'Save limits').click()
    await shows(trail, /^car-\d+ was changed elsewhere/)
    assert.equal(await page.getByLabel('Speed limit').inputValue(), '200')
  }
  await saveAfterChangeElsewhere({ speedLimit: 200 })
  // This rectangle is inside one block, so the car is always outside it.
  const block = (await page.locator('.block').first().boundingBox())!
  await page.mouse.move(block.x + block.width * 0.25, block.y + block.height * 0.25)
  await page.mouse.down()
  await page.mouse.move(block.x + block.width * 0.75, block.y + block.height * 0.75)
  await page.mouse.up()
  await submitsOnce(button(page, 'Save limits'), /api\/devices/)
  await shows(trail, /^devices 200 km\/h, in its own geofence\. readings .* alert-history/)
  await shows(page.locator('.alerts'), new RegExp(`left the area ${moving}`))
  await auditView(page)

  // Neither a stray click nor saving a speed limit brings a geofence back.
  await saveAfterChangeElsewhere({ geofence: null })
  await page.locator('.block').first().dispatchEvent('pointerdown', { pointerType: 'mouse' })
  await page.locator('.block').first().dispatchEvent('pointerup', { pointerType: 'mouse' })
  await page.locator('.block').last().hover({ force: true })
  await page.getByLabel('Speed limit').fill('190')
  await retryAfterLostResponse(button(page, 'Save limits'), /api\/devices/)
  await shows(trail, /^This was a retry .* devices 190 km\/h, in the city\./)
  const enterLimit = (limit: string) => page.getByLabel('Speed limit').fill(limit)
  await repeatLostChange(button(page, 'Save limits'), enterLimit, '180', '170')
  assert.equal((await (await callDevice(page, moving!)).json()).speedLimit, 180)
}

async function useWallets(page: Page, run: Run): Promise<void> {
  const [ann, admin] = [await printedKey(run, 'ann'), await printedKey(run, 'admin')]
  const form = (name: string) => page.getByRole('form', { name })
  await page.getByLabel('API key').fill(admin.replace('admin', 'ann'))
  await doubleClick(button(page, 'Open wallet'))
  await shows(form('Wallet'), /API key is not valid/)

  await openWallet(page, `ANN='X-Api-Key: ${ann}'`)
  await shows(form('Wallet'), /ann, trader .*BTC 100 ETH 0/)
  await retryAfterLostResponse(button(page, 'Send'), /api\/transfers$/)
  await shows(
    form('Send'),
    /a retry .* transfers Stored .* receipts Done.* 70 BTC.* ledger −30 for you/,
  )
  await page.getByLabel('Amount').fill('71')
  await submitsOnce(button(page, 'Send'), /api\/transfers$/)
  await shows(form('Send'), /receipts Rejected: not enough money/)
  await page.getByLabel('Amount').fill('72')
  await submitsOnceByKey(page.getByLabel('Amount'), /api\/transfers$/)
  await page.getByLabel('Below').fill('1000000')
  await submitsOnce(button(page, 'Set alarm'), /api\/alarms$/)
  await shows(form('alarm'), /alarms Stored .* best-prices .* inboxes The alarm has arrived/)
  await shows(form('Wallet'), /BTC 70 .*BTC\/USD fell below 1,000,000/)
  const state = JSON.stringify(await pageState(new URL(page.url()).origin))
  for (const text of [await page.content(), state]) assert.ok(!text.includes(ann.slice(4)))
  await auditView(page)

  // The sender is always the owner of the key, and another website cannot use the page's API.
  const body = JSON.stringify({ id: 'theft', from: 'admin', to: 'ann', coin: 'BTC', amount: 30 })
  const statusWith = async (headers: Record<string, string>) =>
    (await fetch(new URL('/api/transfers', page.url()), { method: 'POST', headers, body })).status
  assert.equal(await statusWith({ 'x-api-key': ann }), 400)
  assert.equal(await statusWith({ 'x-api-key': admin, origin: 'http://example.com' }), 403)

  await page.getByRole('button', { name: 'Forget key' }).click()
  await openWallet(page, admin)
  await shows(form('Wallet'), /admin, admin .*BTC 30 .*LTC 0$/)
  await retryAfterLostResponse(button(page, 'Deposit from the bank'), /api\/deposits$/)
  await shows(form('Send'), /a retry .* −30 for the bank, \+30 for admin/)
  await shows(form('Wallet'), /BTC 60 /)
  await submitsOnce(button(page, 'Deposit from the bank'), /api\/deposits$/)
  await shows(form('Send').locator('.trail'), /^transfers Stored/)
  await shows(form('Wallet'), /BTC 90 /)
  await shows(page.locator('#pairs'), /naive/)
}

/** Uses the header of a page that is built on examples/lib/live.js, and ends on the Kafka map. */
export async function useLiveHeader(page: Page): Promise<void> {
  await page.getByRole('button', { name: 'Pause' }).click()
  await page.getByText('Paused').waitFor()
  await page.getByRole('button', { name: 'Resume' }).click()
  await page.getByText('Live', { exact: true }).waitFor()
  await page.goto((await page.getByRole('link', { name: 'Kafka map' }).getAttribute('href'))!)
  await page.getByRole('heading', { name: 'Map', level: 1 }).waitFor()
  await page
    .getByRole('link', { name: /^\S+ Topic/ })
    .first()
    .waitFor()
}

/** `command` is the example's name, followed by its options. */
function exampleTour(command: string, use: Use): Tour {
  return async ({ start, visit, expectStatus }) => {
    const run = await (await start('example', 'run', ...command.split(' '))).ready()
    const { page } = await visit(await run.printed(/Open +(\S+)\s/))
    const violations = await watchVersions(page)
    await use(page, run, expectStatus)
    assert.deepEqual(violations, [])
    assert.doesNotMatch(run.output(), /\b(undefined|NaN)\b|exited with/)
  }
}

function liveTour(command: string, use: Use): Tour {
  const [name] = command.split(' ')
  return exampleTour(command, async (page, run, expectStatus) => {
    await formsWaitForScript(page)
    await page.getByText('Live', { exact: true }).waitFor()
    await buttonsActOnce(page)
    await use(page, run, expectStatus)
    await auditStyles(page, `examples/${name}/public`, 'examples/lib')
    await auditView(page)
    await useLiveHeader(page)
  })
}

async function auditView(page: Page): Promise<void> {
  await auditFully(page)
  await buttonsActOnce(page)
}

function button(page: Page, name: string): Locator {
  return page.getByRole('button', { name, exact: true })
}

/** Submits a form whose response gets lost, and then submits it again with a double click. */
async function retryAfterLostResponse(submit: Locator, url: RegExp): Promise<void> {
  const page = submit.page()
  await loseNextResponse(page, url)
  await submit.click()
  await shows(page.locator('form', { has: submit }), /The outcome is unknown/)
  await submitsOnce(submit, url)
}

/** Double-clicks the button of a form that loads another page, which `submitsOnce` cannot follow. */
async function clickTwiceBeforeResponse(submit: Locator): Promise<void> {
  await submit.page().waitForLoadState()
  const submissions = await submit.evaluate((element) => {
    let count = 0
    element.closest('form').addEventListener('submit', () => count++)
    const { MouseEvent } = element.ownerDocument.defaultView
    for (const detail of [1, 2])
      element.dispatchEvent(new MouseEvent('click', { detail, bubbles: true, cancelable: true }))
    return count
  })
  assert.equal(submissions, 1)
}

async function changes(page: Page, selector: string): Promise<void> {
  const text = `document.querySelector('${selector}').textContent`
  await page.waitForFunction(`${text} !== ${JSON.stringify(await page.evaluate(text))}`)
}
