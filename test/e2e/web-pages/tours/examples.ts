// The tours of the examples' pages, as `samsa example run` serves them. They pass with and without
// the optional servers Mosquitto and InfluxDB.
import assert from 'node:assert/strict'
import type { Page } from 'playwright-core'
import { pageState } from '../../../../examples/lib/checks.js'
import { openWallet, printedKey } from '../../package/systems/crypto.ts'
import type { Run } from '../../package/systems/run.ts'
import { logInOnPage } from '../../package/systems/vehicles.ts'
import { auditFully, auditStyles, shows } from './audit.ts'
import type { Setting, Tour } from './tour.ts'

type Use = (page: Page, run: Run, expectStatus: Setting['expectStatus']) => Promise<void>

export const EXAMPLE_TOURS: Readonly<Record<string, Tour>> = {
  vehicles: exampleTour('vehicles', async (page, run, expectStatus) => {
    const main = page.getByRole('main')
    await page.getByLabel('User name').waitFor()
    await auditFully(page)
    await logInOnPage(page, 'sam', await run.printed(/Password +(\S+)\s/))
    await shows(main, /Cars: [1-9]\d*\./)
    await page.locator('.map .car').first().waitFor()
    await auditStyles(page, 'examples/vehicles/public', 'examples/lib')
    await auditFully(page)

    await page.getByRole('link', { name: 'Cars', exact: true }).click()
    await page.getByLabel('Device', { exact: true }).fill('car-51')
    await page.getByLabel('Model').fill('Beetle')
    await page.getByRole('button', { name: 'Register' }).click()
    await shows(main, /car-51 Beetle/)
    await auditFully(page)
    await page.getByRole('link', { name: 'car-01' }).click()
    await shows(main, /^car-01 · .* km\/h .*Oil life .*Suggestions \S.*Trips of car-01 .*Alerts/)
    await page.locator('.chart .speeds[d*=L]').waitFor({ state: 'attached' })
    await auditFully(page)
    await page.getByRole('link', { name: 'People' }).click()
    await shows(main, /olga · owner.*Add a user/)
    await auditFully(page)
    await page.getByRole('link', { name: 'Logs' }).click()
    await shows(main, /^Log search is off/)
    // The view of a car may be polling while its device is removed.
    for (const car of ['car-04', 'car-51']) expectStatus(404, `/api/devices/${car}`)
    await manageDevices(page)
    await page.getByRole('button', { name: 'Log out' }).click()
    await logInOnPage(page, 'olga', await run.printed(/Password +(\S+)\s/))
    await setLimits(page)
    await page.evaluate(`location.hash = 'Cars/car-04'`)
    await shows(page.getByRole('alert'), /device car-04 not found/)
    const headers = { authorization: `Bearer ${await page.evaluate('sessionStorage.token')}` }
    const change = { method: 'PATCH', headers, body: '{"speedLimit":10}' }
    assert.equal((await fetch(new URL('/api/devices/car-04', page.url()), change)).status, 404)
  }),

  crypto: liveTour('crypto', async (page, run, expectStatus) => {
    const pair = page.locator('#pairs')
    await shows(
      pair,
      /BTC\/USD \d+ exchanges [\d,.]+ [A-Z].*? [\d,.]+ [A-Z].*? [\d,.]+ [\d.]+ % naive/,
    )
    await page.locator('#waiting').waitFor({ state: 'hidden' })
    await changes(page, '#pairs')
    const prices = (await page.locator('#pairs b:is(.low, .high)').allTextContents()).map((text) =>
      Number(text.replaceAll(',', '')),
    )
    const isInverted = (price: number, at: number) => at % 2 === 0 && price > prices[at + 1]!
    assert.deepEqual(prices.filter(isInverted), [], 'A lowest price is above the highest')
    await page.locator('polyline.low[points]').first().waitFor({ state: 'attached' })
    await shows(page.locator('#collector'), /^collector-\d is active/)
    expectStatus(401, '/api/account')
    expectStatus(422, '"amount":71')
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
      await page.getByRole('button', { name: 'Post review' }).click()
    }
    await write('5 stars', 'I learned a lot from this course.')
    await shows(page.locator('.trail'), /^reviews Stored .* reviews-valid .* 4\.00 from 2 reviews/)
    await shows(page.locator('#courses'), /Brewing 4\.00 2 reviews/)
    await write('1 star', 'Better at www.example.com')
    await shows(page.locator('.trail'), /^reviews Stored .* reviews-fraud Flagged: advertises/)
  }),

  'smart-meter': liveTour('smart-meter', async (page) => {
    await shows(page.getByRole('main'), /^Meter 90296857 .*\d\.\d+ kW .*Meter 90296858 /)
    const name = 'Water heater of meter 90296858'
    await page.getByRole('switch', { name, checked: false }).click()
    await page.getByRole('switch', { name, checked: true }).waitFor()
    await shows(page.locator('.quarters').first(), /\d\d:\d\d \d\.\d+/)
  }),

  // Simulated visitors would soon push the comment out of the list.
  activity: liveTour('activity --no-visitors', async (page) => {
    await page.getByLabel('Search terms').fill('named log')
    await page.getByRole('button', { name: 'Search' }).click()
    await shows(page.locator('#site'), /Articles with "named log" About topics [^.]*\.[^.]*\.$/)
    await page.getByRole('link', { name: 'About topics' }).click()
    await page.getByLabel('Your comment').fill('Well put')
    await page.getByRole('button', { name: 'Comment' }).click()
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
  await page.getByRole('combobox', { name: 'User' }).selectOption('dan')
  await page.getByRole('button', { name: 'Reassign' }).click()
  await shows(page.locator('.trail'), /^devices car-05 belongs to dan\. devices-valid/)
  await page.evaluate(`location.hash = 'Cars/car-51'`)
  await page.getByText('Trips of car-51').waitFor()
  await page.getByRole('button', { name: 'Remove device' }).click()
  await shows(page.locator('.trail'), /^devices A tombstone has deleted car-51/)
}

async function setLimits(page: Page): Promise<void> {
  await page.getByRole('link', { name: 'Map' }).click()
  const cars = page.getByRole('combobox', { name: 'Car' })
  await shows(cars, /^car-01 car-02 car-03 car-05$/)
  // A parked car sends nothing for a minute.
  const moving = await page.locator('.car:not(.parked)').first().getAttribute('data-car')
  await cars.selectOption(moving!)
  await page.getByLabel('Speed limit').fill('200')
  // This rectangle is inside one block, so the car is always outside it.
  const block = (await page.locator('.block').first().boundingBox())!
  await page.mouse.move(block.x + block.width * 0.25, block.y + block.height * 0.25)
  await page.mouse.down()
  await page.mouse.move(block.x + block.width * 0.75, block.y + block.height * 0.75)
  await page.mouse.up()
  await page.getByRole('button', { name: 'Save limits' }).click()
  const trail = page.locator('.trail')
  await shows(trail, /^devices 200 km\/h, in its own geofence\. readings .* alert-history/)
  await shows(page.locator('.alerts'), new RegExp(`left the area ${moving}`))
  await auditFully(page)
}

async function useWallets(page: Page, run: Run): Promise<void> {
  const [ann, admin] = [await printedKey(run, 'ann'), await printedKey(run, 'admin')]
  const form = (name: string) => page.getByRole('form', { name })
  await page.getByLabel('API key').fill(admin.replace('admin', 'ann'))
  await page.getByRole('button', { name: 'Open wallet' }).click()
  await shows(form('Wallet'), /header is missing or invalid/)

  await openWallet(page, `ANN='X-Api-Key: ${ann}'`)
  await shows(form('Wallet'), /ann, trader .*BTC 100 ETH 0/)
  await page.getByRole('button', { name: 'Send' }).click()
  await shows(form('Send'), /transfers Stored .* receipts Done.* 70 BTC.* ledger −30 for you/)
  await page.getByLabel('Amount').fill('71')
  await page.getByRole('button', { name: 'Send' }).click()
  await shows(form('Send'), /receipts Rejected: not enough money/)
  await page.getByLabel('Below').fill('1000000')
  await page.getByRole('button', { name: 'Set alarm' }).click()
  await shows(form('alarm'), /alarms Stored .* best-prices .* inboxes The alarm has arrived/)
  await shows(form('Wallet'), /BTC 70 .*BTC\/USD fell below 1,000,000/)
  const state = JSON.stringify(await pageState(new URL(page.url()).origin))
  for (const text of [await page.content(), state]) assert.ok(!text.includes(ann.slice(4)))
  await auditFully(page)

  // The sender is always the owner of the key, and another website cannot use the page's API.
  const body = JSON.stringify({ id: 'theft', from: 'admin', to: 'ann', coin: 'BTC', amount: 30 })
  const statusWith = async (headers: Record<string, string>) =>
    (await fetch(new URL('/api/transfers', page.url()), { method: 'POST', headers, body })).status
  assert.equal(await statusWith({ 'x-api-key': ann }), 400)
  assert.equal(await statusWith({ 'x-api-key': admin, origin: 'http://example.com' }), 403)

  await page.getByRole('button', { name: 'Forget key' }).click()
  await openWallet(page, admin)
  await shows(form('Wallet'), /admin, admin .*BTC 30 .*LTC 0$/)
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
    await use(page, run, expectStatus)
    assert.doesNotMatch(run.output(), /\b(undefined|NaN)\b|exited with/)
  }
}

function liveTour(command: string, use: Use): Tour {
  const [name] = command.split(' ')
  return exampleTour(command, async (page, run, expectStatus) => {
    await page.getByText('Live', { exact: true }).waitFor()
    await use(page, run, expectStatus)
    await auditStyles(page, `examples/${name}/public`, 'examples/lib')
    await auditFully(page)
    await useLiveHeader(page)
  })
}

async function changes(page: Page, selector: string): Promise<void> {
  const text = `document.querySelector('${selector}').textContent`
  await page.waitForFunction(`${text} !== ${JSON.stringify(await page.evaluate(text))}`)
}
