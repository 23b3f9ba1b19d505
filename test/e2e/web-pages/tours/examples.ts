// The tours of the examples' pages, as `samsa example run` serves them. They pass with and without
// the optional servers Mosquitto and InfluxDB.
import assert from 'node:assert/strict'
import type { Page } from 'playwright-core'
import type { Run } from '../../package/systems/run.ts'
import { logInOnPage } from '../../package/systems/vehicles.ts'
import { auditFully, auditStyles, shows } from './audit.ts'
import type { Tour } from './tour.ts'

export const EXAMPLE_TOURS: Readonly<Record<string, Tour>> = {
  vehicles: exampleTour('vehicles', async (page, run) => {
    const main = page.getByRole('main')
    await page.getByLabel('User name').waitFor()
    await auditFully(page)
    await logInOnPage(page, 'sam', await run.printed(/Password +(\S+)\s/))
    await shows(main, /Cars: [1-9]\d*\./)
    await page.locator('.map .car').first().waitFor()
    await auditStyles(page, 'examples/vehicles/public')
    await auditFully(page)

    await page.getByRole('link', { name: 'Cars', exact: true }).click()
    await page.getByLabel('Device').fill('car-51')
    await page.getByLabel('Model').fill('Beetle')
    await page.getByRole('button', { name: 'Register' }).click()
    await shows(main, /car-51 Beetle/)
    await auditFully(page)
    await page.getByRole('link', { name: 'car-01' }).click()
    await shows(main, /^Trips of car-01 .*Alerts/)
    await page.getByRole('link', { name: 'People' }).click()
    await shows(main, /olga · owner.*Add a user/)
    await auditFully(page)
    await page.getByRole('link', { name: 'Logs' }).click()
    await shows(main, /^Log search is off/)
    await page.getByRole('button', { name: 'Log out' }).click()
    await page.getByLabel('User name').waitFor()
  }),

  crypto: liveTour('crypto', async (page) => {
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
function exampleTour(command: string, use: (page: Page, run: Run) => Promise<void>): Tour {
  return async ({ start, visit }) => {
    const run = await (await start('example', 'run', ...command.split(' '))).ready()
    const { page } = await visit(await run.printed(/Open +(\S+)\s/))
    await use(page, run)
    assert.doesNotMatch(run.output(), /\b(undefined|NaN)\b|exited with/)
  }
}

function liveTour(command: string, use: (page: Page, run: Run) => Promise<void>): Tour {
  const [name] = command.split(' ')
  return exampleTour(command, async (page, run) => {
    await page.getByText('Live', { exact: true }).waitFor()
    await use(page, run)
    await auditStyles(page, `examples/${name}/public`, 'examples/lib')
    await auditFully(page)
    await useLiveHeader(page)
  })
}

async function changes(page: Page, selector: string): Promise<void> {
  const text = `document.querySelector('${selector}').textContent`
  await page.waitForFunction(`${text} !== ${JSON.stringify(await page.evaluate(text))}`)
}
