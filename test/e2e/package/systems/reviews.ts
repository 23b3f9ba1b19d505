// What the example `reviews` has to show without PostgreSQL, and after a restart.
import assert from 'node:assert/strict'
import { pageState } from '../../../../examples/lib/checks.js'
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
    const url = await run.printed(/Open +(\S+)/)
    const { length: before } = await run.records('reviews-valid')
    await eventually(async () => assert.ok((await pageState(url)).valid > before + 50))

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

async function post(run: Run, fields: object): Promise<void> {
  const body = JSON.stringify({ account: 'ann', stars: 3, ...fields })
  const response = await fetch(await run.printed(/API +(http\S+)/), { method: 'POST', body })
  assert.equal(response.status, 201)
}
