// Keeps the bookmarks between visits: in the file of `samsa learn` where that serves the page, and
// always in the browser.
import { type Bookmarks, NO_BOOKMARKS, readBookmarks } from '../bookmarks.ts'

const KEY = 'samsa.lab'
const FILE = 'bookmarks.json'

export class BookmarkStore {
  now: Bookmarks
  readonly #home: 'file' | 'browser' | 'nowhere'
  /** One request after the other, so that the newest is written last. */
  #sent: Promise<unknown> = Promise.resolve()

  private constructor(home: 'file' | 'browser' | 'nowhere', now: Bookmarks | undefined) {
    this.#home = home
    this.now = now ?? NO_BOOKMARKS
  }

  static async open(home: 'file' | 'browser' | 'nowhere'): Promise<BookmarkStore> {
    if (home === 'nowhere') return new BookmarkStore(home, undefined)
    const filed = home === 'file' ? await inFile() : undefined
    // The file stays empty where it cannot be written.
    return new BookmarkStore(home, filed?.last === undefined ? inBrowser() : filed)
  }

  change(what: Partial<Bookmarks>): void {
    const before = JSON.stringify(this.now)
    this.now = { ...this.now, ...what }
    const body = JSON.stringify(this.now)
    if (body === before || this.#home === 'nowhere') return
    try {
      localStorage.setItem(KEY, body)
    } catch {
      // A browser that keeps nothing still knows them until the page is left.
    }
    if (this.#home !== 'file') return
    const send = (): Promise<Response> => fetch(FILE, { method: 'PUT', body, keepalive: true })
    // The lab goes on when `samsa learn` has ended.
    this.#sent = this.#sent.then(send).catch(() => undefined)
  }
}

function inFile(): Promise<Bookmarks | undefined> {
  return fetch(FILE)
    .then(async (response) => readBookmarks(await response.text()))
    .catch(() => undefined)
}

function inBrowser(): Bookmarks | undefined {
  try {
    return readBookmarks(localStorage.getItem(KEY) ?? '')
  } catch {
    return undefined
  }
}
