// A console and a Chromium that looks at it. Everything that a page says as an error, and every dialog
// that a record would open, is kept: there must be none.
import { type Browser, type BrowserContext, chromium, type Page } from 'playwright-core'
import type { Cluster } from '../apache/cluster.ts'
import { startProgram } from '../kit/program.ts'

const WAIT_MS = 60_000

export async function startBrowser(): Promise<Browser> {
  const executablePath = process.env['CHROMIUM'] ?? '/usr/bin/chromium'
  // As root Chromium has no sandbox.
  return chromium.launch({ executablePath, args: ['--no-sandbox'] })
}

export interface RunningConsole {
  readonly url: string
  readonly pid: number
  stop(): Promise<void>
}

export async function startConsole(
  { bootstrap }: Pick<Cluster, 'bootstrap'>,
  words: readonly string[] = [],
): Promise<RunningConsole> {
  const at = `${bootstrap.host}:${bootstrap.port}`
  const program = startProgram(
    process.execPath,
    ['bin/samsa', 'console', '-b', at, '--port', '0', ...words],
    { logFile: `logs/console-${bootstrap.port}-${words.length}.log` },
  )
  const line = await program.line(/http:\/\/localhost:\d+/, WAIT_MS)
  return { url: line[0], pid: program.pid, stop: async () => void (await program.stop()) }
}

/** `samsa start` as a person calls it. */
export async function startWithConsole(more: readonly string[] = []) {
  const words = ['start', '--memory', '--port', '0', '--console-port', '0', ...more]
  const program = startProgram(process.execPath, ['bin/samsa', ...words], {
    logFile: 'logs/console-own.log',
  })
  const [, bootstrap] = await program.line(/listening\s+(localhost:\d+)/, WAIT_MS)
  const [, url] = await program.line(/console\s+(http:\/\/localhost:\d+)/, WAIT_MS)
  return { url: url!, bootstrap: bootstrap!, stop: async () => void (await program.stop()) }
}

export class Visitor {
  readonly page: Page
  readonly url: string
  problems: string[] = []
  readonly #context: BrowserContext

  private constructor(context: BrowserContext, page: Page, url: string) {
    this.#context = context
    this.page = page
    this.url = url
    page.on('pageerror', (error) => this.problems.push(error.message))
    page.on('dialog', (dialog) => {
      this.problems.push(`dialog: ${dialog.message()}`)
      void dialog.dismiss()
    })
    page.on('console', (message) => {
      // Refusals (4xx) are said in the page, and by the browser too.
      const isRefusal = /status of 4\d\d/.test(message.text())
      if (message.type() === 'error' && !isRefusal) this.problems.push(message.text())
    })
  }

  static async arrive(browser: Browser, url: string, options = {}): Promise<Visitor> {
    const context = await browser.newContext({ acceptDownloads: true, ...options })
    context.setDefaultTimeout(WAIT_MS)
    const visitor = new Visitor(context, await context.newPage(), url)
    await visitor.open('/')
    return visitor
  }

  /** The same person with another browser, whose errors count too. */
  async elsewhere(options): Promise<Visitor> {
    const other = await Visitor.arrive(this.#context.browser()!, this.url, options)
    other.problems = this.problems
    return other
  }

  async open(path: string): Promise<void> {
    await this.page.goto(this.url + path)
  }

  /** Texts of a column of the list that is shown; waits until it has so many rows. */
  async column(at: number, least = 1): Promise<string[]> {
    const rows = this.page.locator('.rows [role=rowgroup] [role=row]')
    await rows.nth(least - 1).waitFor()
    return rows.evaluateAll((all, column) => {
      return all.map((row) => row.querySelectorAll('[role=cell]')[column]?.textContent ?? '')
    }, at)
  }

  async button(name: string | RegExp): Promise<void> {
    // A page without anything offers its main action twice; an open dialog is in front of all.
    const dialog = this.page.getByRole('dialog')
    const place = (await dialog.count()) > 0 ? dialog : this.page
    await place
      .getByRole('button', { name, exact: typeof name === 'string' })
      .first()
      .click()
  }

  async leave(): Promise<void> {
    await this.#context.close()
  }
}
