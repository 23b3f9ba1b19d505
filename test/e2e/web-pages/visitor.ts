// Starts the console and visits it with Chromium. Page errors and JavaScript dialogs, which markup
// in a record could open, are collected in `problems`. There must be none.
import { type Browser, type BrowserContext, chromium, type Page } from 'playwright-core'
import type { Cluster } from '../apache-kafka/cluster.ts'
import { startProgram } from '../../support/program.ts'
import { until } from '../../support/until.ts'

const WAIT_MS = 60_000

export async function startBrowser(): Promise<Browser> {
  const executablePath = process.env['CHROMIUM'] ?? '/usr/bin/chromium'
  // Chromium cannot use its sandbox when it runs as root. It emulates a missing GPU slowly.
  return chromium.launch({ executablePath, args: ['--no-sandbox', '--disable-gpu'] })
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
  return {
    url: line[0],
    pid: program.pid,
    stop: async () => {
      await program.stop()
    },
  }
}

/** Runs `samsa start` with its built-in console, as a user would. */
export async function startWithConsole(more: readonly string[] = [], consolePort = '0') {
  const words = ['start', '--memory', '--port', '0', '--console-port', consolePort, ...more]
  const program = startProgram(process.execPath, ['bin/samsa', ...words], {
    logFile: 'logs/console-own.log',
  })
  const [, bootstrap] = await program.line(/listening\s+(localhost:\d+)/, WAIT_MS)
  const [, url] = await program.line(/console\s+(http:\/\/localhost:\d+)/, WAIT_MS)
  return {
    url: url!,
    bootstrap: bootstrap!,
    stop: async () => {
      await program.stop()
    },
  }
}

export class Visitor {
  readonly page: Page
  readonly url: string
  problems: string[] = []
  readonly #context: BrowserContext

  constructor(context: BrowserContext, page: Page, url: string) {
    this.#context = context
    this.page = page
    this.url = url
    page.on('pageerror', (error) => this.problems.push(error.message))
    page.on('dialog', (dialog) => {
      this.problems.push(`dialog: ${dialog.message()}`)
      void dialog.dismiss()
    })
    page.on('console', (message) => {
      // Ignore the browser's own log entries for 4xx responses, which the page displays.
      const isRejection = /status of 4\d\d/.test(message.text())
      if (message.type() === 'error' && !isRejection) this.problems.push(message.text())
    })
  }

  static async arrive(browser: Browser, url: string, options = {}): Promise<Visitor> {
    const context = await browser.newContext({ acceptDownloads: true, ...options })
    context.setDefaultTimeout(WAIT_MS)
    const visitor = new Visitor(context, await context.newPage(), url)
    await visitor.open('/')
    return visitor
  }

  /** Opens a second browser context, whose errors are added to this visitor's `problems`. */
  async elsewhere(options): Promise<Visitor> {
    const other = await Visitor.arrive(this.#context.browser()!, this.url, options)
    other.problems = this.problems
    return other
  }

  async open(path: string): Promise<void> {
    await this.page.goto(this.url + path)
  }

  /** Waits until the list has at least `least` rows, and returns the texts of column `at`. */
  async column(at: number, least = 1): Promise<string[]> {
    const rows = this.page.locator('.rows [role=rowgroup] [role=row]')
    let texts: string[] = []
    // The list can reload at any time, so the rows are counted and read in one step.
    await until(`${least} rows`, WAIT_MS, async () => {
      texts = await rows.evaluateAll((all, column) => {
        return all.map((row) => row.querySelectorAll('[role=cell]')[column]?.textContent ?? '')
      }, at)
      return texts.length >= least
    })
    return texts
  }

  async button(name: string | RegExp): Promise<void> {
    // Prefer an open dialog, which covers the page. Use the first match, because an empty page
    // shows its main button twice.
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
