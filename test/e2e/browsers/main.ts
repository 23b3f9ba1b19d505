// Does the main actions of the console and the lab in Firefox and WebKit, the engine of Safari.
// Logs and a picture of each page go to logs/browsers.
//
//   npx tsx test/e2e/browsers/main.ts [firefox] [webkit]   default: both
import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { programOutput, startProgram } from '../../support/program.ts'
import { WAIT_MS } from '../web-pages/tours/audit.ts'
import { startWithConsole } from '../web-pages/visitor.ts'
import { DRIVERS, WINDOW } from './drivers.ts'
import { Window } from './window.ts'

const LOGS = 'logs/browsers'
const PAGES = { console: useConsole, lab: useLab }

const browsers = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(DRIVERS)
for (const name of browsers) assert.ok(name in DRIVERS, `Expected firefox or webkit, not ${name}`)
mkdirSync(LOGS, { recursive: true })
const scratch = mkdtempSync(path.join(tmpdir(), 'samsa-browsers-'))
process.on('exit', () => rmSync(scratch, { recursive: true, force: true, maxRetries: 5 }))

let failed = 0
for (const browser of browsers) {
  const home = mkdtempSync(path.join(scratch, browser))
  const driver = await DRIVERS[browser]!(home, `${LOGS}/${browser}.log`)
  await driver.send('SetWindowRect', WINDOW)
  const window = new Window(driver)
  for (const [page, use] of Object.entries(PAGES)) {
    try {
      await use(window, home)
      console.log(`ok      ${page} in ${browser}`)
    } catch (error) {
      failed++
      console.log(`FAILED  ${page} in ${browser}: ${error.stack}`)
    }
    await window.savePicture(`${LOGS}/${browser}-${page}.png`)
  }
  await driver.close()
}
console.log(`${browsers.length * Object.keys(PAGES).length - failed} passed, ${failed} failed`)
// The server of a failed page is still running.
process.exit(failed === 0 ? 0 : 1)

/** Creates a topic, produces a record, and reads it in the page and from the broker. */
async function useConsole(window: Window): Promise<void> {
  const samsa = await startWithConsole()
  await window.open(`${samsa.url}/topics`)
  await window.click('button', 'New topic')
  await window.type('dialog input:focus', 'drinks')
  await window.click('dialog button', 'Create')
  await window.shows('main', /No records to show/)
  await window.press('p')
  await window.type('dialog textarea', '{"drink":"tea"}')
  await window.click('dialog button', 'Produce')
  await window.shows('dialog', /Produced to/)
  await window.click('dialog button', 'Close')
  await window.shows('.rows', /drink.*tea/)
  await window.click('nav a', 'Map')
  await window.shows('main', /drinks/)
  await window.goBack()
  await window.click('.rows [role=rowgroup] [role=row]')
  await window.find('button', 'Resend')
  await window.expectNoDefects()
  const words = ['consume', 'drinks', '--from-beginning', '-b', samsa.bootstrap]
  assert.match(await programOutput(process.execPath, ['bin/samsa', ...words]), /\{"drink":"tea"\}/)
  await samsa.stop()
}

/** Completes a step, finds it saved, and opens a shared link with a killed node. */
async function useLab(window: Window, home: string): Promise<void> {
  const learn = startProgram(process.execPath, ['bin/samsa', 'learn', '--no-open', '--port=0'], {
    logFile: `${LOGS}/learn.log`,
    env: { ...process.env, XDG_STATE_HOME: home },
  })
  const [, url] = await learn.ready(/lab +(http\S+)\s/, WAIT_MS)
  await window.open(url!)
  await window.type('[name="value"]', 'coffee')
  await window.click('[data-act="write"]')
  await window.find('.cell.committed .value', 'coffee')
  await window.click('[data-act="next"]')
  await window.find('.lesson[data-step="1"] h2:focus')
  await window.expectNoDefects()
  await window.open(url!)
  await window.find('.lesson[data-step="1"]')

  await window.open(`${url}/?lesson=none`)
  await window.click('[data-act="write"]')
  await window.find('.writes .good')
  await window.press(' ')
  await window.find('[data-playing="false"]')
  await window.click('[data-act="kill 2"]')
  await window.find('[data-act="start 2"]')
  await window.click('[data-act="share"]')
  await window.expectNoDefects()
  const link = await window.run('return location.href')
  await window.open('about:blank')
  await window.open(link)
  await window.find('[data-act="start 2"]')
  await window.find('[data-node="1"] .cell.committed .value', 'coffee')
  await window.expectNoDefects()
  await learn.stop()
}
