// Saves the learner's progress in the browser, and also in a file if `samsa learn` serves the page.
import { type Bookmarks, migrateBookmarks, NO_BOOKMARKS, readBookmarks } from '../bookmarks.ts'

const KEY = 'samsa.lab'
const BOOKMARKS_URL = 'bookmarks.json'

type Home = 'file' | 'browser' | 'nowhere'

export class BookmarkStore {
  now: Bookmarks
  readonly #storage: Home
  /** Serializes the requests, so that the newest state is written last. */
  #lastRequest: Promise<unknown> = Promise.resolve()

  private constructor(home: Home, now: Bookmarks) {
    this.#storage = home
    this.now = now
  }

  static async open(home: Home, lessonNames: readonly string[]): Promise<BookmarkStore> {
    if (home === 'nowhere') return new BookmarkStore(home, NO_BOOKMARKS)
    const filed = home === 'file' ? await loadFromFile() : undefined
    // The file stays empty if it is not writable, so fall back to the browser's copy.
    const saved = filed?.last === undefined ? loadFromBrowser() : filed
    return new BookmarkStore(home, migrateBookmarks(saved ?? NO_BOOKMARKS, lessonNames))
  }

  change(what: Partial<Bookmarks>): void {
    const before = JSON.stringify(this.now)
    this.now = { ...this.now, ...what }
    const body = JSON.stringify(this.now)
    if (body === before || this.#storage === 'nowhere') return
    try {
      localStorage.setItem(KEY, body)
    } catch {
      // If storage is unavailable, the progress lasts only until the page is closed.
    }
    if (this.#storage !== 'file') return
    const send = (): Promise<Response> =>
      fetch(BOOKMARKS_URL, { method: 'PUT', body, keepalive: true })
    // Errors are ignored, so that the lab keeps working after `samsa learn` has exited.
    this.#lastRequest = this.#lastRequest.then(send).catch(() => undefined)
  }
}

function loadFromFile(): Promise<Bookmarks | undefined> {
  return fetch(BOOKMARKS_URL)
    .then(async (response) => readBookmarks(await response.text()))
    .catch(() => undefined)
}

function loadFromBrowser(): Bookmarks | undefined {
  try {
    return readBookmarks(localStorage.getItem(KEY) ?? '')
  } catch {
    return undefined
  }
}
