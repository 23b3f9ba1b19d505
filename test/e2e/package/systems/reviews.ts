// What the example `reviews` has to show without PostgreSQL, and after a restart.
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { pageState } from '../../../../examples/lib/checks.js'
import { seededRandom } from '../../../../examples/lib/random.ts'
import { eventually, type Run, type Story } from './run.ts'

const MARKUP = '<img src=x onerror=alert(1)>'

export const story: Story = {
  notices: [/Using PGlite/],

  async visit(page, run, inspect) {
    await page.getByText('Live from PGlite').waitFor()
    await page
      .locator('[data-text=valid]')
      .getByText(/^\d{3}$/)
      .waitFor()
    await inspect('page')
    await post(run, { course: MARKUP })
    await page.getByRole('rowheader', { name: MARKUP }).waitFor()
  },

  async use(run, number) {
    // The first review is the same in each run, so it counts once.
    for (const id of ['repeated', `run ${number}`]) await post(run, { id, course: 'Mine' })
    await post(run, { id: longestName(1), course: longestName(2) })
    if (number === 1) for (const file of ['schema.sql', 'review.avsc']) saveAsOnWindows(run, file)
    const url = await run.printed(/Open +(\S+)/)
    const { valid: before } = await pageState(url)
    await eventually(async () =>
      assert.ok((await pageState(url)).valid > before + 50, 'no new reviews'),
    )

    // The totals can be compared only while no review is on its way.
    const [simulation] = run.processes('reviewers.ts')
    process.kill(simulation!, 'SIGSTOP')
    await eventually(async () => {
      const { valid, frauds, courses } = await pageState(url)
      assert.equal(valid, (await run.records('reviews-valid')).length)
      assert.equal(frauds, (await run.records('reviews-fraud')).length)
      assert.equal(
        valid,
        courses.reduce((sum, { reviews }) => sum + reviews, 0),
      )
      assert.equal(courses.find(({ course }) => course === 'Mine').recentReviews, 1 + number)
    })
    process.kill(simulation!, 'SIGCONT')
  },
}

/** Returns 400 characters of three bytes each, which PostgreSQL cannot compress. */
function longestName(seed: number): string {
  const { below } = seededRandom(seed)
  return String.fromCodePoint(...Array.from({ length: 400 }, () => 0x4e00 + below(20_000)))
}

function saveAsOnWindows(run: Run, name: string): void {
  const file = path.join(run.cwd, name)
  writeFileSync(file, `\uFEFF${readFileSync(file, 'utf8').replaceAll('\n', '\r\n')}`)
}

async function post(run: Run, fields: object): Promise<void> {
  const body = JSON.stringify({ account: 'ann', stars: 3, ...fields })
  const response = await fetch(await run.printed(/API +(http\S+)/), { method: 'POST', body })
  assert.equal(response.status, 201)
}
