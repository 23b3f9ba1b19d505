// Saves the learner's progress in the browser, and also in a file if `samsa learn` serves the page.
// Other tabs write to both, so saving merges instead of overwriting.
import {
  appendChanges,
  type Bookmarks,
  bookmarksOf,
  type Change,
  mergeLogs,
  type ProgressLog,
  readLog,
  writeLog,
} from '../bookmarks.ts'

const KEY = 'samsa.lab'
const BOOKMARKS_URL = 'bookmarks.json'

type Home = 'file' | 'browser' | 'nowhere'

export class BookmarkStore {
  now: Bookmarks = bookmarksOf([])
  #log: ProgressLog = []
  readonly #home: Home
  readonly #lessonNames: readonly string[]
  /** Serializes the requests, because browsers limit the total size of `keepalive` requests. */
  #lastRequest: Promise<unknown> = Promise.resolve()

  private constructor(home: Home, lessonNames: readonly string[]) {
    this.#home = home
    this.#lessonNames = lessonNames
  }

  static async open(home: Home, lessonNames: readonly string[]): Promise<BookmarkStore> {
    const store = new BookmarkStore(home, lessonNames)
    if (home === 'file') store.#log = readLog(await loadFromFile(), lessonNames) ?? []
    store.refresh()
    return store
  }

  /** Adds the progress that other tabs have saved in the browser. */
  refresh(): void {
    if (this.#home === 'nowhere') return
    this.#use(mergeLogs(readLog(loadFromBrowser(), this.#lessonNames) ?? [], this.#log))
  }

  save(...changes: readonly Change[]): void {
    this.refresh()
    this.#use(appendChanges(this.#log, changes, Date.now()))
    if (this.#home === 'nowhere') return
    const body = writeLog(this.#log)
    try {
      localStorage.setItem(KEY, body)
    } catch {
      // If storage is unavailable, the progress lasts only until the page is closed.
    }
    if (this.#home !== 'file') return
    const send = (): Promise<Response> =>
      fetch(BOOKMARKS_URL, { method: 'PUT', body, keepalive: true })
    // Errors are ignored, so that the lab keeps working after `samsa learn` has exited. The next
    // request has the whole log again.
    this.#lastRequest = this.#lastRequest.then(send).catch(() => undefined)
  }

  #use(log: ProgressLog): void {
    this.#log = log
    this.now = bookmarksOf(log)
  }
}

function loadFromFile(): Promise<string> {
  return fetch(BOOKMARKS_URL)
    .then((response) => response.text())
    .catch(() => '')
}

function loadFromBrowser(): string {
  try {
    return localStorage.getItem(KEY) ?? ''
  } catch {
    return ''
  }
}
