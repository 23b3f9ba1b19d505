// Runs the lab's page without a browser. Workers run in this process, and the test draws the frames.
import { vi } from 'vitest'
import { readLibrary } from '../../../src/addons/lab/library.ts'
import { BookmarkStore } from '../../../src/addons/lab/page/bookmark-store.ts'
import { Course } from '../../../src/addons/lab/page/course.ts'
import { readUrlOptions } from '../../../src/addons/lab/page/page-address.ts'
import { Player } from '../../../src/addons/lab/page/player.ts'
import { RunExecutor } from '../../../src/addons/lab/worker/run-executor.ts'
import { lessonFiles } from './lesson-files.ts'

const files = lessonFiles().map(([name, text]) => ({ name: name.replace('.md', ''), text }))
export const LIBRARY = readLibrary({ version: '1', files })
export const LESSON_NAMES = LIBRARY.lessons.map(({ name }) => name)

export type Tab = Awaited<ReturnType<typeof openTab>>

interface TabOptions {
  readonly home?: 'file' | 'browser'
  /** The browser's localStorage. */
  readonly storage?: Map<string, string>
  /** Without clusters a tab opens at once, but no step completes. */
  readonly hasClusters?: boolean
  /** The history of the tab before a reload. */
  readonly history?: History
}

/** The newest tab has the focus. Call `vi.unstubAllGlobals` after the test. */
export async function openTab(url: string, options: TabOptions = {}) {
  const { home = 'browser', storage = new Map(), hasClusters = true } = options
  const commands: Promise<void>[] = []
  const { history = new History(url) } = options
  let onFrame: (now: number) => void
  let now = 0
  class Worker extends EventTarget {
    readonly #executor = new RunExecutor((data) => {
      this.dispatchEvent(Object.assign(new Event('message'), { data }))
    })
    postMessage(command) {
      if (hasClusters) commands.push(this.#executor.receive(command))
    }
    terminate() {}
  }
  const globals = {
    Worker,
    history,
    location: history.location,
    localStorage: { getItem: storage.get.bind(storage), setItem: storage.set.bind(storage) },
    requestAnimationFrame: (callback) => (onFrame = callback),
  }
  const focus = () => {
    for (const [name, value] of Object.entries(globals)) vi.stubGlobal(name, value)
  }
  /** Waits until the workers are idle. */
  const settle = async () => {
    while (commands.length > 0) await commands.shift()
  }

  focus()
  const player = new Player()
  const bookmarks = await BookmarkStore.open(home, LESSON_NAMES)
  const course = new Course(player, LIBRARY, bookmarks, { ...readUrlOptions(), language: 'en' })
  player.start()
  await settle()
  return {
    player,
    course,
    focus,
    settle,
    location: history.location,
    /** Pass these to `openTab` to reload the tab. */
    options: { ...options, storage, history },
    async drawFrame(afterMs: number) {
      now += afterMs
      onFrame(now)
      await settle()
    },
    /** Presses Back or Forward. */
    async travel(delta: number) {
      history.go(delta)
      course.followHistory()
      await settle()
    },
  }
}

class History {
  readonly location: URL
  readonly #entries: { state: unknown; href: string }[]
  #index = 0

  constructor(url: string) {
    this.location = new URL(url, 'http://localhost/')
    this.#entries = [{ state: null, href: this.location.href }]
  }

  get state() {
    return this.#entries[this.#index]!.state
  }

  pushState(state, title, url) {
    this.#entries.length = ++this.#index
    this.replaceState(state, title, url)
  }

  replaceState(state, _title, url = this.location.href) {
    this.#entries[this.#index] = { state, href: String(url) }
    this.go(0)
  }

  go(delta: number) {
    this.#index += delta
    this.location.href = this.#entries[this.#index]!.href
  }
}
