// The part of the browser tests that runs in the lab page. It replays random runs, follows the
// steps of each lesson, runs a cluster for ten simulated minutes, and runs random learners. It
// reports to test/e2e/lab/main.ts.
import type { Action } from '../../../src/addons/lab/acts.ts'
import type { LabEvent } from '../../../src/addons/lab/events.ts'
import { actOf } from '../../../src/addons/lab/instructions.ts'
import type { Step } from '../../../src/addons/lab/lesson.ts'
import { readLibrary } from '../../../src/addons/lab/library.ts'
import type { WorkerCommand, WorkerReport } from '../../../src/addons/lab/worker-protocol.ts'
import { Recording } from '../../../src/addons/lab/recording.ts'
import { TableStore } from '../../../src/addons/lab/tables.ts'
import { click, doAct, find, letPass, observer, pause, setSpeed, speedUp, until } from './clicks.ts'
import { digestOf } from './digest.ts'
import { learn } from './random-learner.ts'
import { StepAudit } from './step-audit.ts'
import { viewNow } from './worker-view.ts'

const request = new URLSearchParams(location.search)
const { lessons } = readLibrary(await (await fetch('/lessons.json')).json())

const tell = (what: object) =>
  fetch('/report', { method: 'POST', body: JSON.stringify(what) }).then(() => undefined)

async function playRuns() {
  const runs = await (await fetch('/runs.json')).json()
  const worker = new Worker('/worker.js', { type: 'module' })
  for (const [i, { setup, acts, until: end, digest }] of runs.entries()) {
    const events: LabEvent[] = []
    const book = new TableStore()
    const failure = await new Promise<string | undefined>((resolve) => {
      worker.addEventListener('message', function hear({ data }: MessageEvent<WorkerReport>) {
        for (const event of data.kind === 'played' ? data.events : []) {
          events.push({ ...event, changes: book.learn(event.changes) })
        }
        if (data.kind === 'decoded' || (data.kind === 'played' && !data.isDone)) return
        worker.removeEventListener('message', hear)
        resolve(data.kind === 'failed' ? data.why : undefined)
      })
      worker.postMessage({
        kind: 'open',
        setup,
        acts,
        steps: [],
        until: end,
      } satisfies WorkerCommand)
    })
    const played = failure ?? digestOf(events)
    const isSame = played === digest && isTheSameAgain(events)
    await tell({ kind: 'run', number: i + 1, of: runs.length, isSame, played })
  }
  worker.terminate()
}

/** Checks that seeking back to an earlier position of a recording shows the same state again. */
function isTheSameAgain(events: readonly LabEvent[]) {
  const recording = new Recording()
  recording.add(events, Infinity)
  const look = (count: number) => {
    recording.showEvents(count)
    return JSON.stringify(
      Object.values(recording.view).map((rows) =>
        [...rows].toSorted(([one], [other]) => (one < other ? -1 : 1)),
      ),
    )
  }
  const moments = [0.1, 0.4, 0.9, 0.6].map((part) => Math.floor(part * events.length))
  const seen = moments.map(look)
  return moments.every((moment, i) => look(moment) === seen[i])
}

/** Performs the step, and returns its last action. */
async function doStep(step: Step) {
  let last: Action | undefined
  const lesson = () => find('.lesson')!.dataset
  if (step.checks.length === 0) return last
  // A step that only waits for time to pass may be complete before the test reaches it.
  const needsHands = step.does.some((line) => !line.startsWith('pause'))
  if (needsHands && lesson()['done'] === 'true') throw new Error('it is done before')
  // Clicks take time, so the test speeds up the clock only while it waits, as a user would.
  await setSpeed(step.does.some((line) => line.startsWith('drop')) ? '0.1×' : '1×')
  for (const line of step.does) {
    // `doAct` finds the message in the page, before its ID is known here.
    if (line.startsWith('drop')) await doAct({ do: 'lose', message: 0 })
    else {
      const act = await until(line, () => actOf(line, viewNow()))
      if (act.do !== 'nothing') last = act
      await doAct(act)
      if (step.does.every((one) => !one.startsWith('drop'))) await letPass(0.4)
    }
  }
  await speedUp()
  await until(step.checks.join(', '), () => lesson()['done'] === 'true')
  await setSpeed('0.1×')
  return last
}

async function playLessons() {
  // The layout depends on the size of this element, and not on the window's.
  const [width, height] = request.get('screen')!.split('x')
  find('#page')!.style.cssText = `width: ${width}px; height: ${height}px`
  for (const [index, { name, steps }] of lessons.entries()) {
    if (
      !request
        .get('only')!
        .split(',')
        .some((start) => name.startsWith(start))
    )
      continue
    await choose(index)
    for (const [i, step] of steps.entries()) {
      try {
        const audit = new StepAudit(lessons, index, i)
        observer.onUse = (control) => audit.use(control)
        audit.finish(await doStep(step))
        const why = [...audit.problems].join('; ')
        const counts = `${audit.controls} controls, unexplained: ${[...audit.earlyTerms].join(', ') || 'none'}`
        await tell({
          kind: 'step',
          lesson: name,
          step: `${step.title} (${counts})`,
          isDone: why === '',
          why,
        })
      } catch (error) {
        const why = `${error.message}; ${find('.checks')?.textContent}`
        await tell({ kind: 'step', lesson: name, step: step.title, isDone: false, why })
        break
      } finally {
        delete observer.onUse
      }
      if (i === steps.length - 1) continue
      await click('[data-act="next"]')
      await until('the next step', () => find('.lesson')!.dataset['step'] === String(i + 1))
    }
  }
  find('#page')!.style.cssText = ''
}

async function choose(lesson: number) {
  const choice = await until('the lessons', () => find('[name="lesson"]'))
  choice.value = String(lesson)
  choice.dispatchEvent(new Event('change', { bubbles: true }))
  await pause(300)
  await until('the cluster', () => find('.node'))
}

async function playLearners() {
  const [first, count, minutes] = ['first', 'count', 'minutes'].map((name) =>
    Number(request.get(name)),
  )
  const end = Date.now() + minutes! * 60_000
  for (let seed = first!; seed < first! + count! && Date.now() < end; seed++) {
    const { lesson, ...outcome } = await learn(seed, lessons.length)
    await tell({ kind: 'learner', seed, lesson: lessons[lesson]!.name, ...outcome })
  }
}

const MINUTES = 10

/** Runs three nodes, a producer and a consumer for ten simulated minutes. */
async function playLong() {
  await choose(-1)
  await doAct({ do: 'consume', group: 'readers', commits: 'after' } as never)
  await speedUp()
  const write = { do: 'write', topic: 'orders', key: null, acks: 'all', idempotent: true } as const
  let longest = 0
  let last = performance.now()
  const watch = setInterval(() => {
    const now = performance.now()
    longest = Math.max(longest, now - last)
    last = now
  }, 5)
  for (let i = 0; ; i++) {
    const time = Number.parseFloat(find('.now')!.textContent!)
    const isOver = time >= 60 * MINUTES
    await tell({ kind: 'long', isOver, longest: Math.round(longest) })
    if (isOver) break
    await doAct({ ...write, value: `order ${i}` })
    await pause(2000)
  }
  clearInterval(watch)
}

async function main() {
  await until('the cluster', () => find('.node'))
  await tell({ kind: 'view', ms: Math.round(performance.now()) })
  const wanted = request.get('do') ?? 'all'
  const parts = { runs: playRuns, lessons: playLessons, long: playLong, learner: playLearners }
  for (const [name, play] of Object.entries(parts)) {
    if (wanted === name || wanted === 'all') await play()
  }
  await tell({ kind: 'end' })
}

main().catch((error) => tell({ kind: 'end', why: String(error.stack) }))
