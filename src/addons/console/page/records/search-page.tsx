// The Search page, which finds records in all topics and lists them in time order.
import { useEffect, useRef, useState } from 'preact/hooks'
import type { ErrorResponse, SearchAllLine, TopicRow } from '../../contract.ts'
import { insertNewest, MAX_SEARCH_RESULTS } from '../../order.ts'
import { callApi, failureOf, listen } from '../api-client.ts'
import { storedDecoders, useDecoders } from './decoder-dialog.tsx'
import { Failure } from '../components/dialog.tsx'
import { flowOrder, graphOf, topicNodeId } from '../flow/graph.ts'
import { count, fullTime, plural, time, ZONE, ZONE_NAME } from '../format.ts'
import { useShortcuts, usePolled, useInputText } from '../hooks.ts'
import { useOutdated } from './outdated.ts'
import { RecordPanel } from './record-panel.tsx'
import { KeyAndValueCells, scrollTo } from './records-view.tsx'
import { navigate, pathToSearch, updateQuery, withQuery } from '../routing.ts'
import { Rows } from '../components/rows.tsx'
import { kindOf, mayBeExpression } from '../../../record-search/search-kind.ts'
import { traceIdOf } from './trace-id.ts'

const KINDS = { text: 'Text or trace ID', key: 'Exact key', expression: 'Expression' } as const
type Kind = keyof typeof KINDS

const MAX_LISTED_FAILURES = 3

export function SearchPage({ query }: { readonly query: URLSearchParams }) {
  const text = query.get('q') ?? ''
  const chosen = query.get('as')
  const lasting = chosen === 'key' || chosen === 'expression' ? chosen : undefined
  const kind = lasting ?? (chosen === 'text' ? chosen : kindOf(text))
  const [typed, setTyped] = useInputText(text)
  const typedKind = typed === text ? kind : (lasting ?? kindOf(typed))
  const [repeats, setRepeats] = useState(0)
  const [search, stop] = useSearch(text, kind, repeats)
  useOutdated(search.rows, () => setRepeats((before) => before + 1))
  const field = useRef<HTMLInputElement>(null)
  useShortcuts({ '/': () => field.current?.focus() })
  useEffect(() => {
    if (text === '') field.current?.focus()
  }, [])
  const submit = (event: Event): void => {
    event.preventDefault()
    // Each service writes its own span ID into a traceparent, so search for the trace ID alone.
    const wanted = (typedKind === 'text' ? traceIdOf(typed) : undefined) ?? typed
    if (wanted === text) setRepeats(repeats + 1)
    else navigate(pathToSearch(wanted, typedKind))
  }
  return (
    <section class="page">
      <form class="bar" role="search" onSubmit={submit}>
        <h1>Search</h1>
        <input
          ref={field}
          class="field grow"
          type="search"
          spellcheck={false}
          aria-label="Search all topics"
          placeholder="Search all topics"
          value={typed}
          onInput={(event) => setTyped(event.currentTarget.value)}
        />
        <select
          class="field"
          aria-label="Search for"
          value={typedKind}
          onChange={(event) => navigate(pathToSearch(typed, event.currentTarget.value))}
        >
          {Object.entries(KINDS).map(([value, title]) => (
            <option key={value} value={value}>
              {title}
            </option>
          ))}
        </select>
        <button class="button main">Search</button>
      </form>
      {text === '' ? (
        <p class="empty">
          Follow an order number, a key or a trace ID through all topics. A text search looks in
          keys, values and headers.
        </p>
      ) : (
        <>
          <Progress search={search} stop={stop} />
          <OtherKind search={search} text={text} kind={kind} />
          <Results search={search} open={query.get('record')} />
        </>
      )}
    </section>
  )
}

/** The state of a search. `rows` and `failures` are complete, and `rows` starts with the oldest. */
interface Search extends SearchAllLine {
  readonly isRunning: boolean
  readonly error?: string
  readonly errorCode?: ErrorResponse['code']
}

const STARTED: Search = {
  rows: [],
  failures: [],
  found: 0,
  done: 0,
  total: 0,
  topics: 0,
  isDone: false,
  isRunning: true,
}

function useSearch(text: string, kind: Kind, repeats: number): readonly [Search, () => void] {
  const [search, setSearch] = useState(STARTED)
  const running = useRef<AbortController>(undefined)
  useEffect(() => {
    const controller = new AbortController()
    running.current = controller
    const end = (how: Pick<Search, 'error' | 'errorCode'>): void => {
      if (running.current !== controller) return
      setSearch((before) => ({ ...before, ...how, isRunning: false }))
    }
    const kept: TopicRow[] = []
    let failures = STARTED.failures
    setSearch(STARTED)
    if (text === '') return undefined
    const requested = { [kind]: text, zone: ZONE, decoders: storedDecoders() }
    listen('searchAll', requested, controller.signal, (line) => {
      insertNewest(kept, line.rows, MAX_SEARCH_RESULTS)
      failures = line.failures.concat(failures, line.doubts ?? [])
      setSearch({ ...line, rows: kept.toReversed(), failures, isRunning: !line.isDone })
    }).then(
      () => end({}),
      (error: unknown) => end(failureOf(error)),
    )
    return () => controller.abort()
  }, [text, kind, repeats])
  return [search, () => running.current?.abort()]
}

function Progress({ search, stop }: { readonly search: Search; readonly stop: () => void }) {
  const { rows, found, done, total, topics, failures, isDone, isRunning, error } = search
  const part = done / Math.max(1, total)
  const more = failures.length - MAX_LISTED_FAILURES
  return (
    <>
      <div class="progress" role="status">
        {isRunning ? <progress value={part} aria-label="Search progress" /> : null}
        <span>
          {isRunning || isDone ? '' : 'Stopped: '}
          {plural(found, 'record')} found
          {found > rows.length ? ` (showing the newest ${count(rows.length)})` : ''}
          {isDone
            ? `, ${count(done)} scanned in ${plural(topics, 'topic')}`
            : `, ${Math.floor(100 * part)}% scanned`}
        </span>
        {isRunning ? (
          <button class="button small" onClick={stop}>
            Stop
          </button>
        ) : null}
      </div>
      <Failure error={error} />
      {failures.length === 0 ? null : (
        <div class="notice warn" role="status">
          {failures.slice(0, MAX_LISTED_FAILURES).map(({ topic, reason }, i) => (
            <p key={i}>
              The search of {topic} is incomplete. {reason}
            </p>
          ))}
          {more > 0 ? <p>And {plural(more, 'more failure')}.</p> : null}
        </div>
      )}
    </>
  )
}

interface OtherKindProps {
  readonly search: Search
  readonly text: string
  readonly kind: Kind
}

/** Offers the other interpretation of a search that was invalid or found nothing. */
function OtherKind({ search: { isDone, found, errorCode }, text, kind }: OtherKindProps) {
  const isInvalid = kind === 'expression' && errorCode === 'invalid-search'
  const mayBeMisread = kind !== 'expression' && isDone && found === 0 && mayBeExpression(text)
  if (!isInvalid && !mayBeMisread) return null
  const other = pathToSearch(text, isInvalid ? 'text' : 'expression')
  return (
    <div class="progress">
      <button class="button small" onClick={() => navigate(other)}>
        {isInvalid ? 'Search as text' : 'Search as an expression'}
      </button>
    </div>
  )
}

function idOf({ topic, partition, offset }: TopicRow): string {
  return `${topic}:${partition}:${offset}`
}

/**
 * Sorts records with equal timestamps from upstream to downstream topics, if the broker knows them.
 * Stream processors copy the timestamp of their input, so a whole pipeline can share one.
 */
function useFlowOrder(rows: readonly TopicRow[]): TopicRow[] {
  const { response: order } = usePolled('order', 0, async (signal) => {
    const report = await callApi('flow', {}, signal)
    return 'unavailable' in report ? undefined : flowOrder(graphOf(report))
  })
  const rankOf = ({ topic }: TopicRow): number => order?.get(topicNodeId(topic)) ?? 0
  return rows.toSorted((a, b) => a.timestamp - b.timestamp || rankOf(a) - rankOf(b))
}

function Results({ search, open }: { readonly search: Search; readonly open: string | null }) {
  const { isDone } = search
  const rows = useFlowOrder(search.rows)
  const scroller = useRef<HTMLDivElement>(null)
  const at = rows.findIndex((row) => idOf(row) === open)
  const step = (by: number): void => {
    const next = rows[at + by]
    if (next === undefined) return
    updateQuery({ record: idOf(next) }, { replace: at !== -1 })
    scrollTo(scroller.current!, at + by)
  }
  useShortcuts({ ArrowDown: () => step(1), ArrowUp: () => step(-1), Escape: closeRecord })
  const heads = [`Time (${ZONE_NAME})`, 'Topic', 'Partition:offset', 'Key', 'Value']
  return (
    <div class={`split ${at === -1 ? '' : 'open'}`}>
      <div class="list">
        <Rows
          label="Matches, oldest first"
          kind="matches"
          count={rows.length}
          scroller={scroller}
          head={heads.map((title) => (
            <span key={title} role="columnheader" class="zone">
              {title}
            </span>
          ))}
          row={(i) => <Row key={idOf(rows[i]!)} row={rows[i]!} isOpen={i === at} />}
        >
          {isDone && rows.length === 0 ? <p class="empty">No records match the search.</p> : null}
        </Rows>
      </div>
      {at === -1 ? null : <OpenRecord key={open} row={rows[at]!} />}
    </div>
  )
}

function Row({ row, isOpen }: { readonly row: TopicRow; readonly isOpen: boolean }) {
  return (
    <div class={`row mono ${isOpen ? 'selected' : ''}`} role="row" aria-selected={isOpen}>
      <span role="cell" class="faint time" title={fullTime(row.timestamp)}>
        {time(row.timestamp)}
      </span>
      <span role="cell" class="name">
        <a class="cover" href={withQuery({ record: idOf(row) })}>
          {row.topic}
        </a>
      </span>
      <span role="cell" class="faint">
        {row.partition}:{row.offset}
      </span>
      <KeyAndValueCells row={row} />
    </div>
  )
}

function OpenRecord({ row }: { readonly row: TopicRow }) {
  const { topic, partition, offset } = row
  const [decoders] = useDecoders(topic)
  return (
    <RecordPanel
      {...{ topic, partition, offset, row, decoders }}
      showsTopic
      onClose={closeRecord}
      onFind={(path, json) => navigate(pathToSearch(`${path} == ${json}`, 'expression'))}
    />
  )
}

function closeRecord(): void {
  updateQuery({ record: null })
}
