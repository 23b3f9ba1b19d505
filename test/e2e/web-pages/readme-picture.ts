// Retakes the README's first picture: a broker in two terminals and in its console. Needs a build,
// Chromium, and free ports 9092 and 8092. Use an idle machine, because the picture shows the
// time of a first start.
//
//   npx tsx test/e2e/web-pages/readme-picture.ts
import { execSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { asPacked } from '../../../bench/servers/packed.ts'
import { startProgram } from '../../support/program.ts'
import { startBrowser, Visitor } from './visitor.ts'

const WIDTH = 800
const SCALE = 1.5
/** The console needs this width to show whole values, so the picture scales it down. */
const CONSOLE_SIZE = { width: 1000, height: 308 }
const ORDERS = `anna:{"item":"kettle","amount":39}
li:{"item":"bicycle","amount":640}
fatima:{"item":"lamp","amount":85}
jose:{"item":"desk","amount":210}
`
const COMMANDS = [
  'samsa produce orders -k : < orders.txt',
  "samsa consume orders --from-beginning \\\n    --filter 'value.amount > 100'",
]
const STYLE = `
  body { margin: 0; display: grid; grid-template-columns: 1fr 1fr; gap: 8px; }
  pre { margin: 0; padding: 12px; border-radius: 8px; background: #1b1d26; color: #d5d8e3;
        font: 12.5px/18px monospace; white-space: pre-wrap; }
  b { color: #a9b1ff; }
  img { grid-column: span 2; width: ${WIDTH}px; border-radius: 8px;
        outline: 1px solid #c5c8d4; outline-offset: -1px; }`

const cwd = mkdtempSync(path.join(tmpdir(), 'samsa-picture-'))
const env = {
  ...process.env,
  // A new user of the npm package has no code cache.
  XDG_CACHE_HOME: path.join(cwd, 'cache'),
  PATH: `${path.join(asPacked(path.resolve()), 'bin')}${path.delimiter}${process.env['PATH']}`,
}
const logFile = path.join(cwd, 'broker.log')
writeFileSync(path.join(cwd, 'orders.txt'), ORDERS)

// The broker starts before Chromium, which would slow it down.
const broker = startProgram('samsa', ['start'], { logFile, cwd, env })
try {
  // The rest of the banner is too wide for the picture.
  const [banner, url] = await broker.line(/^[^]*console\s+(http:\S+)[^]*\n {2}data .*\n/, 60_000)
  const session = COMMANDS.map((command) =>
    terminalHtml(command, execSync(`${command} 2>&1`, { cwd, env, encoding: 'utf8' })),
  )
  await takePicture([terminalHtml('samsa start', `${banner}  …`), session.join('')], url!)
} finally {
  await broker.stop()
  rmSync(cwd, { recursive: true })
}

async function takePicture(terminals: readonly string[], consoleUrl: string): Promise<void> {
  const browser = await startBrowser()
  const options = {
    viewport: CONSOLE_SIZE,
    deviceScaleFactor: (SCALE * WIDTH) / CONSOLE_SIZE.width,
  }
  const visitor = await Visitor.arrive(browser, consoleUrl, options)
  await visitor.open('/topics/orders')
  await visitor.column(0, ORDERS.trimEnd().split('\n').length)
  const records = (await visitor.page.screenshot()).toString('base64')

  const page = await browser.newPage({
    viewport: { width: WIDTH, height: 600 },
    deviceScaleFactor: SCALE,
  })
  const panes = terminals.map((html) => `<pre>${html}</pre>`).join('')
  await page.setContent(
    `<!doctype html><style>${STYLE}</style>${panes}<img src="data:image/png;base64,${records}">`,
  )
  await page.locator('body').screenshot({ path: 'docs/images/broker.png', omitBackground: true })
  await browser.close()
}

function terminalHtml(command: string, output: string): string {
  return `<b>$ ${escapeHtml(command)}</b>\n${escapeHtml(output)}`
}

function escapeHtml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;')
}
