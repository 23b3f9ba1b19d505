// What the example `crypto` has to show without InfluxDB, and after a restart.
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import type { Page } from 'playwright-core'
import { pageState } from '../../../../examples/lib/checks.js'
import { Influx } from '../../../../examples/lib/influx-client.ts'
import { connectProducer } from '../../../../examples/lib/service.ts'
import { eventually, type Run, type Story } from './run.ts'

const DAY_MS = 86_400_000
/** The keys that the first run of the copy has printed or returned. */
const keys = { admin: '', ann: '', bob: '' }

export const story: Story = {
  notices: [/history and backups are off/, /apt-get install -y influxdb/],

  async visit(page, run, inspect) {
    await page.getByText(/history and backups are off.*apt-get install/s).waitFor()
    await page
      .getByText(/^naive/)
      .nth(5)
      .waitFor()
    const prices = await page.locator('#pairs').innerText()
    await eventually(async () => assert.notEqual(await page.locator('#pairs').innerText(), prices))
    await page.locator('polyline.low[points]').nth(5).waitFor({ state: 'attached' })
    await inspect('page')
    await openWallet(page, await printedKey(run, 'ann'))
    await page.getByRole('button', { name: 'Send' }).click()
    await page.getByRole('button', { name: 'Set alarm' }).click()
    await page.getByText('The alarm has arrived').waitFor()
    await inspect('wallet')
  },

  async use(run, number) {
    await checkWallets(run, number)
    await checkPrices(run, number)
    if (number === 1) editMarket(run)
    if (number === 2) await produceExpiredRecord(run)
    if (number === 3) await checkInfluxDb(run)
  },

  async checkKept(run) {
    const ann = await printedKey(run, 'ann')
    await request(run, ann, '/transfers', { id: 'kept', to: 'admin', coin: 'BTC', amount: 30 })
    for (const below of [1000, 2000]) await request(run, ann, '/alarms', { coin: 'BTC', below })
    return async (later) => {
      const paid = { id: 'later', to: 'admin', coin: 'BTC', amount: 5 }
      assert.equal((await request(later, ann, '/transfers', paid)).balance, 65)
      await produce(later, 'prices', 'any', { exchange: 'Mine', pair: 'BTC/USD', price: 500 })
      await eventually(async () => assert.equal((await request(later, ann, '/inbox')).length, 2))
    }
  },
}

export function printedKey(run: Run, name: string): Promise<string> {
  return run.printed(new RegExp(`X-Api-Key: (${name}\\.\\w+)'`))
}

export async function openWallet(page: Page, key: string): Promise<void> {
  await page.getByLabel('API key').fill(key)
  await page.getByRole('button', { name: 'Open wallet' }).click()
  await page.getByRole('button', { name: 'Forget key' }).waitFor()
}

async function request(run: Run, key: string, route: string, fields?: object) {
  const url = await run.printed(/Gateway +(http\S+)/)
  const body = fields && { method: 'POST', body: JSON.stringify(fields) }
  const response = await fetch(`${url}${route}`, { headers: { 'x-api-key': key }, ...body })
  assert.equal(response.status, route === '/alarms' ? 202 : 200)
  return (await response.json()) as { key: string; BTC: number; balance: number; length: number }
}

async function produce(run: Run, topic: string, key: string, value: object, time = Date.now()) {
  const producer = await connectProducer(run.client())
  const messages = [{ key, value: JSON.stringify(value), timestamp: String(time) }]
  await producer.send({ topic, messages })
  await producer.disconnect()
}

async function checkWallets(run: Run, number: number): Promise<void> {
  const send = (key: string, route: string, fields?: object) => request(run, key, route, fields)
  if (number === 1) {
    keys.admin = await printedKey(run, 'admin')
    keys.ann = await printedKey(run, 'ann')
    keys.bob = (await send(keys.admin, '/users', { name: 'bob', role: 'trader' })).key
  }
  assert.equal(await printedKey(run, 'admin'), keys.admin)
  if (number >= 3) await run.printed(/first key of ann was revoked/)
  else assert.equal(await printedKey(run, 'ann'), keys.ann)

  // The first transfer is the same in each run, so it is paid once.
  for (const id of ['repeated', `run-${number}`]) {
    await send(keys.ann, '/transfers', { id, to: 'bob', coin: 'BTC', amount: 10 })
  }
  const paid = 10 + 10 * number
  await eventually(async () => {
    assert.equal((await send(keys.ann, '/wallet')).BTC, 100 - paid)
    assert.equal((await send(keys.bob, '/wallet')).BTC, paid)
  })
  const transfers = await run.records('transfers')
  assert.equal(transfers.filter(({ value }) => value.includes('welcome')).length, 1)
  assert.equal((await run.records('ledger')).length, 2 * (2 + number))
  if (number === 2) {
    keys.ann = (await send(keys.admin, '/users', { name: 'ann', role: 'trader' })).key
  }
}

async function checkPrices(run: Run, number: number): Promise<void> {
  const market = await run.printed(/Market +(\S+)/)
  const page = await run.printed(/Open +(\S+)/)
  await fetch(`${market}/freeze`, { method: 'POST' })
  const response = await fetch(`${market}/truth`)
  const truth = Object.values((await response.json()) as Record<string, Record<string, number>>)
  const expected = Object.keys(truth[0]!)
    .toSorted()
    .map((pair) => [pair, Math.min(...truth.map((prices) => prices[pair]!)), truth.length])
  assert.equal(
    expected.some(([pair]) => pair === 'LTC/USD'),
    number === 1,
  )
  await eventually(async () => {
    const { pairs } = await pageState(page)
    assert.deepEqual(
      pairs.map(({ pair, low, exchanges }) => [pair, low, exchanges]),
      expected,
    )
    // Scoring the jump of Ether from 3,400 to 34 would raise its mean error to about 5 %.
    for (const { error } of pairs) assert.ok(error < 0.001, `the error is ${error}`)
  })
  const means = (await run.records('mean-prices')).filter(({ key }) => key === 'BTC/USD')
  assert.ok(means.length < 2 * 1800, 'the history was sent again')
}

/** Renames five exchanges, removes five, replaces a pair and makes a price jump. */
function editMarket({ cwd }: Run): void {
  const file = path.join(cwd, 'src/market.ts')
  const edited = readFileSync(file, 'utf8')
    .replace("'Blue', 'Iron'", "'Deep Blue'")
    .replace('LTC/USD', 'DOT/USD')
    .replace('3400', '34')
  writeFileSync(file, edited)
}

/** Leaves a record for the sink as if InfluxDB were installed more than a week later. */
async function produceExpiredRecord(run: Run): Promise<void> {
  const value = { time: 1, predicted: 1, error: 0, naiveError: 0 }
  await produce(run, 'predictions', 'OLD/USD', value, Date.now() - 8 * DAY_MS)
}

async function checkInfluxDb(run: Run): Promise<void> {
  const influx = new Influx(`http://127.0.0.1:${run.env['INFLUX_PORT']}`, 'crypto')
  const data = path.join(run.cwd, 'data')
  const prices = (await run.records('prices')).filter(({ value }) => value !== null)
  const until = Math.max(...prices.map(({ timestamp }) => new Date(timestamp).getTime()))
  await eventually(async () => {
    const [row] = await influx.query(`select count(price) from price where time <= ${until}ms`)
    assert.equal(row?.['count'], prices.length)
    const latest = await influx.query(`select * from prediction where time = ${until}ms`)
    assert.equal(latest.length, 6)
    assert.match(readFileSync(path.join(data, 'logs/sink.log'), 'utf8'), /Skipped expired/)
    const [day] = readdirSync(path.join(data, 'backups'))
    assert.match(day!, /^\d{4}-/)
    assert.ok(existsSync(path.join(data, 'backups', day!, 'BTC-USD/NorthX.csv')))
  })
}
