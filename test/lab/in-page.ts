// Runs in a browser, in the page of the lab: plays random runs again, does what each step of each
// lesson says, and lets ten minutes pass. Reports to test/lab/main.ts.
import type { LabEvent } from '../../src/lab/events.ts'
import { actOf } from '../../src/lab/instructions.ts'
import type { Step } from '../../src/lab/lesson.ts'
import { readLibrary } from '../../src/lab/library.ts'
import type { Order, Report } from '../../src/lab/orders.ts'
import { Recording } from '../../src/lab/recording.ts'
import { Book } from '../../src/lab/tables.ts'
import { click, doAct, find, pause, speedUp, until } from './clicks.ts'
import { digestOf } from './digest.ts'
import { learn } from './random-learner.ts'

const asked = new URLSearchParams(location.search)
const { lessons } = readLibrary(await (await fetch('/lessons.json')).json())

const tell = (what: object) =>
  fetch('/report', { method: 'POST', body: JSON.stringify(what) }).then(() => undefined)

async function playRuns() {
  const runs = await (await fetch('/runs.json')).json()
  const worker = new Worker('/worker.js', { type: 'module' })
  for (const [i, { setup, acts, until: end, digest }] of runs.entries()) {
    const events: LabEvent[] = []
    const book = new Book()
    const failure = await new Promise<string | undefined>((resolve) => {
      worker.addEventListener('message', function hear({ data }: MessageEvent<Report>) {
        for (const event of data.kind === 'played' ? data.events : []) {
          events.push({ ...event, changes: book.learn(event.changes) })
        }
        if (data.kind === 'decoded' || (data.kind === 'played' && !data.isDone)) return
        worker.removeEventListener('message', hear)
        resolve(data.kind === 'failed' ? data.why : undefined)
      })
      worker.postMessage({ kind: 'open', setup, acts, steps: [], until: end } satisfies Order)
    })
    const played = failure ?? digestOf(events)
    const isSame = played === digest && isTheSameAgain(events)
    await tell({ kind: 'run', number: i + 1, of: runs.length, isSame, played })
  }
  worker.terminate()
}

/** A moment that is visited again shows what it showed the first time. */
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

/** What a reader sees: the sign of the controller, the word leader beside a log. */
function onTheStage(line: string): string | undefined {
  const wanted = /the controller|the leader of (\S+)/.exec(line)
  if (wanted === null) return line
  const query =
    wanted[1] === undefined ? '.badge.controller' : `[data-log$="/${wanted[1]}"] .leader`
  const node = find(query)?.closest<HTMLElement>('.node')?.dataset['node']
  return node && line.replace(wanted[0], `node ${node}`)
}

async function doStep(step: Step) {
  const lesson = () => find('.lesson')!.dataset
  if (step.checks.length === 0) return
  if (step.does.length > 0 && lesson()['done'] === 'true') throw new Error('it is done before')
  const isCatching = step.does.some((line) => line.startsWith('lose'))
  if (isCatching) for (let i = 0; i < 3; i++) await click('[data-act="slower"]')
  for (const line of step.does) {
    const shown = await until(line, () => onTheStage(line))
    const view = { partitions: topicsOnStage(), messages: new Map([[1, ANSWER]]) }
    await doAct(actOf(shown, view as never)!)
    if (!isCatching) await pause(400)
  }
  if (isCatching) await speedUp()
  await until(step.checks.join(', '), () => lesson()['done'] === 'true')
}

/** Stands for the one that is caught on the stage. */
const ANSWER = { id: 1, api: 'Produce', isRequest: false }

/** The first log that is shown names the topic to write to. */
function topicsOnStage() {
  const name = find('[data-log]')!.dataset['log']!.split('/')[1]!
  return new Map([[name, { topic: name.replace(/-\d+$/, '') }]])
}

async function playLessons() {
  for (const [index, { name, steps }] of lessons.entries()) {
    if (!name.startsWith(asked.get('only') ?? '')) continue
    await choose(index)
    await speedUp()
    for (const [i, step] of steps.entries()) {
      try {
        await doStep(step)
        await tell({ kind: 'step', lesson: name, step: step.title, isDone: true })
      } catch (error) {
        const why = `${error.message}; ${find('.checks')?.textContent}`
        await tell({ kind: 'step', lesson: name, step: step.title, isDone: false, why })
        break
      }
      if (i === steps.length - 1) continue
      await click('[data-act="next"]')
      await until('the next step', () => find('.lesson')!.dataset['step'] === String(i + 1))
    }
  }
}

async function choose(lesson: number) {
  const choice = await until('the lessons', () => find('.top select'))
  choice.value = String(lesson)
  choice.dispatchEvent(new Event('change', { bubbles: true }))
  await pause(300)
  await until('the cluster', () => find('.node'))
}

async function playLearners() {
  const [first, count, minutes] = ['first', 'count', 'minutes'].map((name) =>
    Number(asked.get(name)),
  )
  const end = Date.now() + minutes! * 60_000
  for (let seed = first!; seed < first! + count! && Date.now() < end; seed++) {
    const { lesson, ...outcome } = await learn(seed, lessons.length)
    await tell({ kind: 'learner', seed, lesson: lessons[lesson]!.name, ...outcome })
  }
}

const MINUTES = 10

/** Three nodes, a producer and a consumer, for ten minutes of theirs. */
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
  const wanted = asked.get('do') ?? 'all'
  const parts = { runs: playRuns, lessons: playLessons, long: playLong, learner: playLearners }
  for (const [name, play] of Object.entries(parts)) {
    if (wanted === name || wanted === 'all') await play()
  }
  await tell({ kind: 'end' })
}

main().catch((error) => tell({ kind: 'end', why: String(error.stack) }))
