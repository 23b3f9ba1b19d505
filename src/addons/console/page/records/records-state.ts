// The state of the record list: pages loaded in one direction, live records, or search results.
// Only one query is active at a time, and a new query replaces all state.
import { useEffect, useRef, useState } from 'preact/hooks'
import type {
  ErrorResponse,
  LiveLine,
  Offsets,
  StartPosition,
  RecordRow,
  SearchLine,
  WithDecoders,
} from '../../contract.ts'
import { currentMarks } from '../../marks.ts'
import { insertNewest, MAX_SEARCH_RESULTS, newestFirst } from '../../order.ts'
import { callApi, failureOf, listen } from '../api-client.ts'
import { isRevisit } from '../routing.ts'

export interface RecordsQuery extends WithDecoders {
  readonly topic: string
  readonly partitions: readonly number[] | null
  readonly place: StartPosition
  readonly search?:
    | { readonly text: string }
    | { readonly expression: string; readonly zone: string }
}

interface RecordsState {
  readonly rows: readonly RecordRow[]
  /**
   * The number of new records that are buffered because the user has scrolled down or opened a
   * record.
   */
  readonly held: number
  /** The number of records that the server skipped during large bursts. */
  readonly skipped: number
  readonly isLoading: boolean
  readonly isAll: boolean
  /** The end offsets up to which the list has been read. */
  readonly ends: Offsets
  /** Partitions that are missing from the list because they have no leader. */
  readonly leaderless: readonly number[]
  readonly progress: Omit<SearchLine, 'rows'> | undefined
  readonly error: string | undefined
  /** The code of `error`, if that is set. */
  readonly errorCode?: ErrorResponse['code']
}

/** A list that the user has left, with all that is needed to continue it. */
interface LeftList {
  readonly listState: RecordsState
  readonly nextOffsets: Offsets | undefined
  readonly heldRows: RecordRow[]
  readonly isAtTop: boolean
}

/** The lists that the Back button can return to, by query, oldest first. */
const leftLists = new Map<string, LeftList>()
const MAX_LEFT_LISTS = 4

const PAGE = 100
/**
 * The row limit in live mode. Older rows are dropped, and are fetched again if the user scrolls to
 * them.
 */
const MAX_ROWS = 20_000
const RETRY_MS = 1000
const TRANSACTION_POLL_MS = 2000
/** The maximum number of records whose transaction state is refreshed at once, newest first. */
const MAX_REFRESHED_RECORDS = 2000

const INITIAL_STATE: RecordsState = {
  rows: [],
  held: 0,
  skipped: 0,
  isLoading: true,
  isAll: false,
  ends: {},
  leaderless: [],
  progress: undefined,
  error: undefined,
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, ms)
  })
}

/** Loads and holds the results of one query. It is closed when the query changes. */
class RecordsLoader {
  readonly #query: RecordsQuery
  readonly #abort = new AbortController()
  readonly #onChange: (listState: RecordsState) => void
  readonly #reload: () => void
  #listState = INITIAL_STATE
  #nextOffsets: Offsets | undefined
  #heldRows: RecordRow[] = []
  #isReading = false
  #live: AbortController | undefined
  #isLiveWanted = false
  /** Whether the list is scrolled to the top, so that new records are shown immediately. */
  isAtTop = true

  constructor(query: RecordsQuery, show: (listState: RecordsState) => void, reload: () => void) {
    this.#reload = reload
    this.#query = query
    this.#onChange = show
  }

  async begin(isLive: boolean): Promise<void> {
    this.#isLiveWanted = isLive
    this.#setState(INITIAL_STATE)
    if (this.#query.search !== undefined) await this.#search()
    else await this.more()
    // Retry until the first page loads. The topic may have just been created, or the broker may be
    // starting.
    while (this.#nextOffsets === undefined && this.#query.search === undefined) {
      await pause(RETRY_MS)
      if (this.#abort.signal.aborted) return
      await this.more()
    }
    this.setLive(this.#isLiveWanted)
  }

  resume(left: LeftList, isLive: boolean): void {
    this.#nextOffsets = left.nextOffsets
    this.#heldRows = left.heldRows
    this.isAtTop = left.isAtTop
    this.#setState(left.listState)
    void this.refresh()
    this.setLive(isLive)
  }

  /** Returns the list for `resume`, unless it is empty, has failed or is an unfinished search. */
  close(): LeftList | undefined {
    this.#abort.abort()
    this.#live?.abort()
    const listState = this.#listState
    const isLoaded = this.#nextOffsets !== undefined || listState.isAll
    if (!isLoaded || listState.rows.length === 0 || listState.error !== undefined) return undefined
    return {
      listState,
      nextOffsets: this.#nextOffsets,
      heldRows: this.#heldRows,
      isAtTop: this.isAtTop,
    }
  }

  /** Adds the records that were written after a search or an oldest-first list had ended. */
  async refresh(): Promise<void> {
    const { place, search } = this.#query
    if (!this.#listState.isAll || (place.at === 'newest' && search === undefined)) return
    const isLoading = search !== undefined
    this.#setState({ ...this.#listState, isAll: false, isLoading, progress: undefined })
    await (search === undefined ? this.more() : this.#search())
  }

  /** Loads the next page. Does nothing if a page is already loading. */
  async more(): Promise<void> {
    const { topic, partitions, place, search, decoders = {} } = this.#query
    if (this.#isReading || this.#listState.isAll || search !== undefined) return
    this.#isReading = true
    const next = this.#nextOffsets === undefined ? {} : { next: this.#nextOffsets }
    try {
      const request = { topic, partitions, place, decoders, count: PAGE, ...next }
      const page = await callApi('records', request, this.#abort.signal)
      const { ends } = this.#nextOffsets === undefined ? page : this.#listState
      this.#nextOffsets = page.next
      const rows = [...this.#listState.rows, ...page.rows]
      const { isAll, leaderless } = page
      const now = { rows, isAll, ends, leaderless, isLoading: false, error: undefined }
      this.#setState({ ...this.#listState, ...now })
    } catch (error) {
      this.#fail(error)
    }
    this.#isReading = false
  }

  /** Shows the buffered live records. */
  release(): void {
    this.isAtTop = true
    const held = this.#heldRows
    this.#heldRows = []
    this.#prependRows(held, 0)
  }

  setLive(isLive: boolean): void {
    this.#isLiveWanted = isLive
    // Live mode starts from the end offsets of the first page, so it has to wait for that page.
    if (this.#nextOffsets === undefined) return
    const { place, search } = this.#query
    const isPossible = place.at === 'newest' && search === undefined && !this.#abort.signal.aborted
    if (!isLive || !isPossible) {
      this.#live?.abort()
      this.#live = undefined
    } else if (this.#live === undefined) {
      this.#live = new AbortController()
      void this.#follow(this.#live.signal)
      void this.#pollTransactions(this.#live.signal)
    }
  }

  async #follow(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        const { topic, decoders = {} } = this.#query
        const request = { topic, decoders, from: this.#listState.ends }
        await listen('live', request, signal, (line) => this.#onLiveRows(line))
      } catch (error) {
        this.#fail(error)
      }
      await pause(RETRY_MS)
      // After a failure, the offsets may belong to a log that no longer exists.
      if (this.#listState.error !== undefined && !signal.aborted) return this.#reload()
    }
  }

  #onLiveRows({ rows, skipped, next }: LiveLine): void {
    this.#listState = { ...this.#listState, ends: { ...this.#listState.ends, ...next } }
    const fresh = rows.toSorted(newestFirst)
    if (this.isAtTop) this.#prependRows(fresh, skipped)
    else {
      this.#heldRows = [...fresh, ...this.#heldRows].slice(0, MAX_ROWS)
      const held = this.#heldRows.length
      this.#setState({ ...this.#listState, held, skipped: this.#listState.skipped + skipped })
    }
  }

  async #pollTransactions(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await pause(TRANSACTION_POLL_MS)
      // Errors are ignored here, because the page already shows a banner when the cluster is
      // unreachable.
      if (!signal.aborted) await this.#refreshTransactions(signal).catch(() => undefined)
    }
  }

  /** Refreshes the transaction state of records that are marked as open or waiting. */
  async #refreshTransactions(signal: AbortSignal): Promise<void> {
    const open = this.#listState.rows.filter(({ transaction }) => {
      return transaction === 'open' || transaction === 'waiting'
    })
    const { topic } = this.#query
    if (open.length === 0) return
    const marked = await currentMarks(open.slice(0, MAX_REFRESHED_RECORDS), (of) =>
      callApi('outcomes', { topic, ...of }, signal),
    )
    this.#setState({ ...this.#listState, rows: this.#listState.rows.map(marked) })
  }

  #prependRows(fresh: readonly RecordRow[], skipped: number): void {
    const all = [...fresh, ...this.#listState.rows]
    const gone = all.slice(MAX_ROWS)
    const next: Record<number, number> = { ...this.#nextOffsets }
    for (const { partition, offset } of gone.toReversed()) next[partition] = offset + 1
    this.#nextOffsets = next
    this.#setState({
      ...this.#listState,
      rows: all.slice(0, MAX_ROWS),
      held: this.#heldRows.length,
      skipped: this.#listState.skipped + skipped,
      isAll: this.#listState.isAll && gone.length === 0,
      error: undefined,
    })
  }

  async #search(): Promise<void> {
    const { topic, partitions, place, search, decoders = {} } = this.#query
    const request = {
      topic,
      partitions,
      decoders,
      ...search,
      ...(place.at === 'time' && { since: place.time }),
      ...(place.at === 'offset' && { fromOffset: place.offset }),
    }
    const found: RecordRow[] = []
    // A repeated search shows the earlier results until it is done, to keep the list in place.
    const earlier = this.#listState.rows
    try {
      await listen('search', request, this.#abort.signal, ({ rows, ...progress }) => {
        insertNewest(found, rows, MAX_SEARCH_RESULTS)
        const { leaderless } = progress
        this.#setState({
          ...this.#listState,
          rows: earlier.length > 0 && !progress.isDone ? earlier : [...found],
          progress,
          leaderless,
          isLoading: false,
        })
      })
      this.#setState({ ...this.#listState, isLoading: false, isAll: true })
    } catch (error) {
      this.#fail(error)
    }
  }

  /** Stops a search and keeps the results found so far. */
  stop(): void {
    this.#abort.abort()
    this.#onChange({ ...this.#listState, isLoading: false, isAll: true })
  }

  #fail(error: unknown): void {
    this.#setState({ ...this.#listState, isLoading: false, ...failureOf(error) })
  }

  #setState(listState: RecordsState): void {
    if (this.#abort.signal.aborted) return
    this.#listState = listState
    this.#onChange(listState)
  }
}

export interface Records extends RecordsState {
  readonly reloads: number
  readonly reload: () => void
  readonly more: () => void
  readonly release: () => void
  readonly stop: () => void
  readonly refresh: () => void
  readonly setAtTop: (isAtTop: boolean) => void
}

/** Returns the records for a query. Changing `reloadCount` runs the same query again. */
export function useRecords(query: RecordsQuery, isLive: boolean, reloadCount: number): Records {
  const [listState, setListed] = useState(INITIAL_STATE)
  const loader = useRef<RecordsLoader>(undefined)
  const [reloads, setReloads] = useState(0)
  const reload = (): void => setReloads((before) => before + 1)
  const key = JSON.stringify(query)
  const shownKey = useRef<string>(undefined)
  useEffect(() => {
    const own = new RecordsLoader(query, setListed, reload)
    const isReload = shownKey.current === key
    const left = isRevisit() && !isReload ? leftLists.get(key) : undefined
    loader.current = own
    shownKey.current = key
    if (left === undefined) void own.begin(isLive)
    else own.resume(left, isLive)
    return () => remember(key, own.close())
  }, [key, reloadCount, reloads])
  useEffect(() => loader.current?.setLive(isLive), [isLive])
  return {
    ...listState,
    reloads,
    reload,
    more: () => void loader.current?.more(),
    release: () => loader.current?.release(),
    stop: () => loader.current?.stop(),
    refresh: () => void loader.current?.refresh(),
    setAtTop: (isAtTop) => {
      if (loader.current === undefined) return
      const wasAtTop = loader.current.isAtTop
      loader.current.isAtTop = isAtTop
      if (isAtTop && !wasAtTop) loader.current.release()
    },
  }
}

function remember(key: string, list: LeftList | undefined): void {
  leftLists.delete(key)
  if (list !== undefined) leftLists.set(key, list)
  if (leftLists.size > MAX_LEFT_LISTS) leftLists.delete(leftLists.keys().next().value!)
}
