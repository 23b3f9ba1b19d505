// Runs one tour, which uses a page as a person would. A tour waits only for states that last, so its
// result does not depend on the machine's speed. A script error, a failed request or a text such as
// "undefined" ends it at once.
import assert from 'node:assert/strict'
import path from 'node:path'
import type { Browser, BrowserContext } from 'playwright-core'
import { Run } from '../../package/systems/run.ts'
import { Visitor } from '../visitor.ts'
import { WAIT_MS, WIDE } from './audit.ts'

export const LOGS = path.resolve('logs/pages')
const PROBLEM_POLL_MS = 100

export type Tour = (setting: Setting) => Promise<void>

export interface Setting {
  readonly browser: Browser
  /** The folder of the unpacked package. */
  readonly samsa: string
  readonly scratch: string
  /** Starts a command of the package, which is stopped after the tour. */
  readonly start: (...words: string[]) => Promise<Run>
  /** Opens the URL in the tour's browser tab. */
  readonly visit: (url: string) => Promise<Visitor>
  /** Accepts HTTP 404 for requests with this name. A page may still poll a topic that it deletes. */
  readonly expectMissing: (name: string) => void
  /** Accepts this status for requests with this name, which the tour provokes. */
  readonly expectStatus: (status: number, name: string) => void
}

export async function runTour(
  name: string,
  tour: Tour,
  shared: Pick<Setting, 'browser' | 'samsa' | 'scratch'>,
): Promise<void> {
  const { browser, samsa, scratch } = shared
  const problems: string[] = []
  const expected: [status: number, name: string][] = []
  const runs: Run[] = []
  const context = await browser.newContext({ locale: 'en-US', viewport: WIDE })
  context.setDefaultTimeout(WAIT_MS)
  await context.addInitScript({ path: path.join(import.meta.dirname, 'in-page.js') })
  watchRequests(context, problems, expected)
  const page = await context.newPage()

  const start = async (...words: string[]) => {
    const command = [process.execPath, path.join(samsa, 'bin/samsa'), ...words]
    const env = { NO_OPENSEARCH: '1', XDG_CACHE_HOME: scratch, XDG_STATE_HOME: scratch }
    const run = await Run.start(command, scratch, env, path.join(LOGS, name))
    runs.push(run)
    return run
  }
  const visit = async (url: string) => {
    const visitor = new Visitor(context, page, url.replace(/\/$/, ''))
    visitor.problems = problems
    await page.goto(url)
    return visitor
  }

  const expectStatus = (status: number, what: string) => void expected.push([status, what])
  const expectMissing = (what: string) => expectStatus(404, what)

  let timer: NodeJS.Timeout | undefined
  const firstProblem = new Promise<void>((resolve) => {
    timer = setInterval(() => problems.length > 0 && resolve(), PROBLEM_POLL_MS)
  })
  try {
    await Promise.race([
      tour({ ...shared, start, visit, expectMissing, expectStatus }),
      firstProblem,
    ])
    if (problems.length > 0) assert.fail(`In ${page.url()}:\n${[...new Set(problems)].join('\n')}`)
  } catch (error) {
    // The screenshot fails if the page hangs.
    await page.screenshot({ path: path.join(LOGS, `${name}.png`) }).catch(() => undefined)
    throw error
  } finally {
    clearInterval(timer)
    await context.close()
    for (const run of runs) await run.program.stop()
  }
}

function watchRequests(
  context: BrowserContext,
  problems: string[],
  expected: readonly [status: number, name: string][],
): void {
  context.on('request', (request) => {
    const { hostname } = new URL(request.url())
    const isLocal = ['', 'localhost', '127.0.0.1'].includes(hostname)
    if (!isLocal) problems.push(`Request to another host: ${request.url()}`)
  })
  context.on('response', (response) => {
    const request = `${response.url()} ${response.request().postData()}`
    if (expected.some(([status, name]) => response.status() === status && request.includes(name)))
      return
    if (response.status() >= 400) problems.push(`HTTP ${response.status()} for ${response.url()}`)
  })
  context.on('requestfailed', (request) => {
    const reason = request.failure()?.errorText
    // A page cancels its requests when the user leaves a view.
    if (reason !== 'net::ERR_ABORTED') problems.push(`${reason} for ${request.url()}`)
  })
}
