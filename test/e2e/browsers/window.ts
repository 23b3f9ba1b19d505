// Uses a page through a WebDriver, with real mouse and keyboard input. Every method waits for its
// element, which is given as a CSS selector and optionally its exact text.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { poll } from '../../support/until.ts'
import { WAIT_MS } from '../web-pages/tours/audit.ts'
import type { Driver } from './drivers.ts'

const WATCH_ERRORS = `window.errors = []
addEventListener('error', ({ message }) => errors.push(message))
addEventListener('unhandledrejection', ({ reason }) => errors.push(String(reason)))`

/** The last match wins, because a dialog comes after the page that it covers. */
const FIND = `return [...document.querySelectorAll(arguments[0])].findLast((one) =>
  one.getClientRects().length > 0 && !one.disabled &&
  (arguments[1] === null || one.textContent.trim() === arguments[1])) ?? null`

export class Window {
  readonly #driver: Driver

  constructor(driver: Driver) {
    this.#driver = driver
  }

  async open(url: string): Promise<void> {
    await this.#driver.send('Navigate', { url })
    await this.run(WATCH_ERRORS)
  }

  run(script: string, ...args: unknown[]) {
    return this.#driver.send('ExecuteScript', { script, args })
  }

  /** Returns the element's ID. */
  async find(selector: string, text: string | null = null): Promise<string> {
    const found = await poll(WAIT_MS, () => this.run(FIND, selector, text), Boolean)
    assert.ok(found, `The page has no ${selector} ${text ?? ''}`)
    return Object.values<string>(found)[0]!
  }

  async shows(selector: string, pattern: RegExp): Promise<void> {
    const script = `return document.querySelector(arguments[0])?.innerText.replace(/\\s+/g, ' ') ?? ''`
    const read = () => this.run(script, selector)
    assert.match(await poll(WAIT_MS, read, (text) => pattern.test(text)), pattern)
  }

  async click(selector: string, text?: string): Promise<void> {
    await this.#driver.send('ElementClick', { id: await this.find(selector, text) })
  }

  async type(selector: string, text: string): Promise<void> {
    await this.#driver.send('ElementSendKeys', { id: await this.find(selector), text })
  }

  async press(value: string): Promise<void> {
    const actions = ['keyDown', 'keyUp'].map((type) => ({ type, value }))
    await this.#driver.send('PerformActions', { actions: [{ type: 'key', id: 'keys', actions }] })
  }

  async goBack(): Promise<void> {
    await this.#driver.send('Back')
  }

  /** Checks that no script has failed since `open`, and that the page fits the window. */
  async expectNoDefects(): Promise<void> {
    assert.deepEqual(await this.run('return errors'), [])
    const overflow = 'return document.documentElement.scrollWidth - innerWidth'
    assert.ok((await this.run(overflow)) <= 0, 'The page is wider than the window')
  }

  async savePicture(file: string): Promise<void> {
    writeFileSync(file, await this.#driver.send('TakeScreenshot', { full: false }), 'base64')
  }
}
