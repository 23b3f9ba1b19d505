// Takes screenshots of the lab at key moments for visual review: wide and narrow, light and dark.
// Needs `npm run build:pages` and Chromium, and writes to logs/lab.
//
//   npx tsx test/e2e/lab/pictures.ts [NAME ...]
import { mkdirSync, readFileSync } from 'node:fs'
import type { RecordedAction } from '../../../src/addons/lab/acts.ts'
import { encodeSharedRun } from '../../../src/addons/lab/address.ts'
import type { LabEvent } from '../../../src/addons/lab/events.ts'
import { actOf } from '../../../src/addons/lab/instructions.ts'
import { Lab } from '../../../src/addons/lab/lab.ts'
import { readLesson } from '../../../src/addons/lab/lesson.ts'
import { playSteps } from '../../../src/addons/lab/script.ts'
import { startBrowser } from '../web-pages/visitor.ts'
import { servePage } from './browsers.ts'
import { lessonFiles } from '../../addons/lab/lesson-files.ts'

const PAGE = 'dist/pages/lab'
const FOLDER = 'logs/lab'

interface Moment {
  readonly lesson: string
  /** The number of completed steps. */
  readonly steps: number
  /** The `do:` lines to run after those steps, each with the milliseconds that pass after it. */
  readonly then?: readonly (readonly [line: string, ms: number])[]
  /** Selectors of the elements to click, in order. */
  readonly clicks?: readonly string[]
}

const MOMENTS: Record<string, Moment> = {
  first: { lesson: '01-log', steps: 0 },
  travels: {
    lesson: '01-log',
    steps: 1,
    then: [
      ['write "tea"', 900],
      ['write "cake"', 25],
    ],
  },
  copied: {
    lesson: '01-log',
    steps: 1,
    then: [
      ['write "tea"', 900],
      ['write "cake"', 120],
    ],
  },
  readers: { lesson: '01-log', steps: 4, clicks: ['.cell .value'] },
  partitions: { lesson: '02-partitions', steps: 4 },
  groups: { lesson: '03-groups', steps: 4 },
  joining: {
    lesson: '03-groups',
    steps: 0,
    then: [
      ['add ann to readers with the consumer protocol', 6000],
      ['add bob to readers with the consumer protocol', 1400],
    ],
    clicks: ['[data-open="consumer"]'],
  },
  classic: {
    lesson: '03-groups',
    steps: 0,
    then: [
      ['add ann to readers', 6000],
      ['add bob to readers', 1400],
    ],
  },
  offsets: { lesson: '04-offsets', steps: 4 },
  segments: { lesson: '05-retention', steps: 2, clicks: ['[data-open="settings orders"]'] },
  compacted: { lesson: '06-compaction', steps: 3 },
  behind: { lesson: '07-replicas', steps: 2 },
  cut: {
    lesson: '07-replicas',
    steps: 1,
    then: [
      ['set min.insync.replicas=3 for orders', 2000],
      ['cut the link from 1 to 3', 100],
      ['write "tea"', 40_000],
    ],
  },
  acknowledged: { lesson: '08-acks', steps: 2 },
  killed: { lesson: '08-acks', steps: 3, clicks: ['[data-open="node 1"]'] },
  lost: { lesson: '08-acks', steps: 4 },
  refused: { lesson: '08-acks', steps: 7 },
  leader: { lesson: '09-epochs', steps: 2 },
  epochs: { lesson: '09-epochs', steps: 4 },
  controller: { lesson: '10-raft', steps: 1 },
  minority: { lesson: '10-raft', steps: 3 },
  transaction: { lesson: '11-transactions', steps: 3, clicks: ['[data-open="consumer"]'] },
  committed: { lesson: '11-transactions', steps: 6 },
  streams: { lesson: '12-streams', steps: 3 },
  batch: { lesson: '01-log', steps: 5 },
  coordinator: { lesson: '10-raft', steps: 6 },
  missed: { lesson: '04-offsets', steps: 5 },
  older: {
    lesson: '05-retention',
    steps: 1,
    then: [
      ['write "apple"', 900],
      ['write "rice"', 900],
    ],
  },
  power: { lesson: '09-epochs', steps: 5 },
  nothing: { lesson: '13-nothing', steps: 7, clicks: ['[data-open="consumer"]', '.panel summary'] },
  auto: { lesson: '14-auto-commit', steps: 5 },
  slow: { lesson: '15-too-slow', steps: 4, clicks: ['[data-open="group slow"]'] },
  lag: { lesson: '16-lag', steps: 4 },
  order: { lesson: '17-more-partitions', steps: 3, clicks: ['[data-open="settings orders"]'] },
  disk: { lesson: '18-disk', steps: 2 },
  torn: { lesson: '18-disk', steps: 4 },
  unclean: { lesson: '19-data-loss', steps: 6 },
  diverged: { lesson: '20-divergence', steps: 2, then: [['clean the logs', 9000]] },
  glossary: { lesson: '07-replicas', steps: 4, clicks: ['[data-open="glossary"]'] },
  message: {
    lesson: '07-replicas',
    steps: 1,
    then: [
      ['write "tea"', 900],
      ['write "cake"', 25],
    ],
    clicks: ['.message.carries'],
  },
  otherwise: {
    lesson: '08-acks',
    steps: 4,
    clicks: ['[data-act="back"]', '[data-act="back"]', '[data-act="back"]', '[data-act="kill 3"]'],
  },
}

for (const [file, text] of lessonFiles()) {
  const lesson = file.replace('.md', '')
  MOMENTS[`end-${file.slice(0, 2)}`] = { lesson, steps: readLesson(text).steps.length }
}

const LOOKS = [
  { name: 'wide', width: 1400, height: 900, colorScheme: 'light' },
  { name: 'wide-dark', width: 1400, height: 900, colorScheme: 'dark' },
  { name: 'laptop', width: 1280, height: 600, colorScheme: 'light' },
  { name: 'laptop-dark-de', width: 910, height: 450, colorScheme: 'dark' },
  { name: 'narrow', width: 390, height: 844, colorScheme: 'light' },
  { name: 'narrow-dark-de', width: 390, height: 844, colorScheme: 'dark' },
] as const

const wanted = process.argv.slice(2)
mkdirSync(FOLDER, { recursive: true })
const server = await servePage(PAGE, new Map())
const browser = await startBrowser()
const isWanted = (name: string) => wanted.length === 0 || wanted.includes(name)
for (const [name, moment] of Object.entries(MOMENTS)) {
  if (isWanted(name)) await take(name, `#run=${await placeOf(moment)}`, moment.clicks)
}
if (isWanted('handout')) await take('handout', '&lesson=14&handout')
await browser.close()
server.close()

/** Plays the lesson up to the moment in Node, and returns the run encoded for the page's URL. */
async function placeOf({ lesson, steps, then = [] }: Moment): Promise<string> {
  const { setup, steps: all } = readLesson(
    readFileSync(`src/addons/lab/lessons/${lesson}.md`, 'utf8'),
  )
  const lab = await Lab.start(setup)
  const acts: RecordedAction[] = []
  const hear = ({ number, at, act }: LabEvent) => {
    if (act !== undefined) acts.push({ event: number, at, act })
  }
  await playSteps(lab, all.slice(0, steps), hear)
  for (const [line, ms] of then) {
    hear(await lab.act(actOf(line, lab.view)!))
    const end = lab.now + ms
    while (lab.nextAt <= end) await lab.step()
    lab.passTo(end)
  }
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'))
  const step = Math.min(steps, all.length - 1)
  return encodeSharedRun({ version, lesson, step, acts, time: lab.now, isFocused: true })
}

/** Plays the run once per language. Each look changes only the viewport and the color scheme. */
async function take(name: string, query: string, clicks: readonly string[] = []): Promise<void> {
  for (const language of ['en', 'de']) {
    const page = await browser.newPage()
    await page.goto(`${server.address}?lang=${language}${query}`)
    await page.locator('.node, .handout').first().waitFor()
    await page.locator('.caption progress').waitFor({ state: 'detached', timeout: 300_000 })
    await page.waitForTimeout(100)
    for (const control of clicks) {
      // A message element has no size, so Playwright's click() would wait for it to become visible.
      await page.locator(control).first().dispatchEvent('click')
      await page.waitForTimeout(200)
    }
    for (const { name: look, width, height, colorScheme } of LOOKS) {
      if (look.endsWith('-de') !== (language === 'de')) continue
      await page.setViewportSize({ width, height })
      await page.emulateMedia({ colorScheme })
      await page.waitForTimeout(200)
      await page.screenshot({ path: `${FOLDER}/${name}-${look}.png` })
    }
    await page.close()
  }
  process.stdout.write(`${FOLDER}/${name}\n`)
}
