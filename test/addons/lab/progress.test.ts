// Progress only grows, in whichever tab or browser it is made, and whether or not `samsa learn` runs.
import assert from 'node:assert/strict'
import { afterEach, test, vi } from 'vitest'
import { randomBelow, randomOf } from '../../../base/random.ts'
import {
  mergeLogs,
  type ProgressLog,
  readLog,
  writeLog,
} from '../../../src/addons/lab/bookmarks.ts'
import { seedsOf } from '../../support/seeds.ts'
import { LESSON_NAMES, LIBRARY, openTab, type Tab } from './tab.ts'

const LESSONS = LESSON_NAMES.slice(0, 3)
const MOVES = 40

afterEach(() => void vi.unstubAllGlobals())

/** Stands in for `samsa learn`, whose own merging test/cli/learn/command.test.ts checks. */
function startServer() {
  const server = { isRunning: true, file: [] as ProgressLog }
  vi.stubGlobal('fetch', async (_url, request) => {
    if (!server.isRunning) throw new TypeError('Failed to fetch')
    if (request) server.file = mergeLogs(server.file, readLog(request.body, LESSON_NAMES)!)
    return { text: async () => writeLog(server.file) }
  })
  return server
}

const requestsSent = () => new Promise((resolve) => void setImmediate(resolve))

test.each(seedsOf(1, 60))(
  'only a restart or a reset takes progress away, seed %i',
  async (seed) => {
    const random = randomOf(seed, 'progress')
    const oneOf = <T>(items: readonly T[]) => items[randomBelow(random, items.length)]!
    let now = 0
    vi.spyOn(Date, 'now').mockImplementation(() => (now += 100))
    const server = startServer()
    const browsers = [new Map(), new Map()]
    const open = (storage: Map<string, string>, url = '') =>
      openTab(url, { home: 'file', storage, hasClusters: false })
    const tabs: Tab[] = []
    const steps = new Map<string, number>()
    const finished = new Set<string>()

    const moves: Record<string, (course: Tab['course'], lesson: number) => void> = {
      start: (course, lesson) => course.startAt(randomBelow(random, 9), lesson),
      choose: (course, lesson) => course.choose(lesson),
      nextLesson: (course, lesson) => course.startAt(0, lesson),
      skip: (course) => course.skip(),
      restartLesson(course) {
        steps.delete(course.name)
        course.restartLesson()
      },
      reset(course) {
        steps.clear()
        finished.clear()
        course.forget()
      },
    }
    for (let i = 0; i < MOVES; i++) {
      server.isRunning = randomBelow(random, 4) > 0
      const isNewTab = i === 0 || randomBelow(random, 8) === 0
      const address = oneOf(['', '?lesson=2&step=2'])
      const tab = isNewTab ? await open(oneOf(browsers), address) : oneOf(tabs)
      const { course } = tab
      tab.focus()
      if (isNewTab) tabs.push(tab)
      else {
        const move = oneOf(['start', 'start', 'skip', 'nextLesson', ...Object.keys(moves)])
        moves[move]!(course, randomBelow(random, LESSONS.length))
      }
      const last = LIBRARY.lessons[course.index]!.steps.length - 1
      const reached = isNewTab && address !== '' ? 0 : Math.min(course.reached, last)
      steps.set(course.name, Math.max(steps.get(course.name) ?? 0, reached))
      if (course.isLast && course.isDone) finished.add(course.name)
      await requestsSent()
    }

    // Each browser passes on what it has saved, and a new browser then knows it all.
    server.isRunning = true
    for (const storage of browsers) await open(storage, '?lesson=none')
    await requestsSent()
    const saved = (await open(new Map(), '?lesson=none')).course.bookmarks.now
    assert.deepEqual(
      LESSONS.map((name) => [saved.steps[name] ?? 0, saved.finished.includes(name)]),
      LESSONS.map((name) => [steps.get(name) ?? 0, finished.has(name)]),
    )
  },
)

test('a restart and later progress count although the clock has been set back', async () => {
  const { course } = await openTab('?lesson=1&step=4', { hasClusters: false })
  vi.spyOn(Date, 'now').mockReturnValue(1000)
  course.restartLesson()
  course.startAt(1)
  assert.equal(course.bookmarks.now.steps['01-log'], 1)
})

test('a step in the address is shown, but is no progress', async () => {
  const { course } = await openTab('?lesson=2&step=99', { hasClusters: false })
  assert.ok(course.isLast)
  assert.deepEqual(
    [course.bookmarks.now.steps[course.name], course.bookmarks.now.finished],
    [undefined, []],
  )
})
