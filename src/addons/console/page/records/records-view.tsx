// The Records tab, which consists of the toolbar, the record list and the panel for the selected
// record.
import type { RefObject } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { startOf } from '../../../../../base/printable.ts'
import type { Decoders, RecordRow, ContentPreview, TopicInfo, FullRecord } from '../../contract.ts'
import { updateQuery } from '../routing.ts'
import { deadLetterInRow } from './dead-letter-of.ts'
import { SendBackListed } from './dead-letters.tsx'
import { DecoderButton } from './decoder-dialog.tsx'
import { Failure } from '../components/dialog.tsx'
import { count, fullTime, partitionNames, plural, size, time, ZONE, ZONE_NAME } from '../format.ts'
import { useShortcuts } from '../hooks.ts'
import { useChange, useOutdated } from './outdated.ts'
import { MARKS, RecordPanel } from './record-panel.tsx'
import { RecordsBar } from './records-bar.tsx'
import { type Records, useRecords } from './records-state.ts'
import { Rows, ROW_HEIGHT } from '../components/rows.tsx'
import { mayBeExpression } from '../../../record-search/search-kind.ts'
import { type RecordsParams, parseRecordsParams } from './records-params.ts'
import './records.css'

interface RecordsViewProps {
  readonly topic: string
  readonly facts: TopicInfo | undefined
  /** The reason why `facts` could not be loaded. */
  readonly error: string | undefined
  readonly query: URLSearchParams
  /** Reloads the list when it changes, after a dialog has deleted or imported records. */
  readonly reloadCount: number
  /** Incremented when the produce dialog closes. */
  readonly produceCount: number
  readonly produce: (like?: FullRecord, to?: string) => void
  readonly decoders: Decoders
  readonly setDecoders: (decoders: Decoders) => void
}

export function RecordsView(props: RecordsViewProps) {
  const { topic, facts, query, produce, decoders, setDecoders } = props
  const params = parseRecordsParams(topic, query)
  const records = useCurrentRecords(params, props)
  const scroller = useRef<HTMLDivElement>(null)
  const { open } = params
  const { rows } = records
  const at = rows.findIndex((row) => {
    return row.partition === open?.partition && row.offset === open.offset
  })
  const show = (row: RecordRow | undefined): void => {
    if (row !== undefined) records.setAtTop(false)
    const record = row === undefined ? null : `${row.partition}:${row.offset}`
    updateQuery({ record }, { replace: open !== undefined && row !== undefined })
  }
  const step = (by: number): void => {
    const next = at === -1 ? 0 : at + by
    if (rows[next] === undefined) return
    show(rows[next])
    scrollTo(scroller.current!, next)
  }
  useShortcuts({
    ArrowDown: () => step(1),
    j: () => step(1),
    ArrowUp: () => step(-1),
    k: () => step(-1),
    Escape: () => show(undefined),
    l: () => updateQuery({ live: params.isLive ? 'off' : null }, { replace: true }),
    p: () => produce(),
  })
  const find = (path: string, json: string): void => {
    updateQuery({ q: `${path} == ${json}`, as: null, from: null })
  }
  return (
    <div class="records">
      <RecordsBar
        params={params}
        partitions={facts?.partitions.length ?? 1}
        reload={records.reload}
      >
        <DecoderButton decoders={decoders} set={setDecoders} />
        <SendBackListed topic={topic} rows={rows} />
      </RecordsBar>
      <Progress records={records} />
      <Failure error={records.error} />
      <LeaderlessNotice of={records} />
      {records.skipped === 0 ? null : (
        <p class="notice warn" role="status">
          Live mode skipped {plural(records.skipped, 'record')} in a burst. Reload to list them.
        </p>
      )}
      <div class={`split ${open === undefined ? '' : 'open'}`}>
        <List {...{ records, at, params, facts, scroller, show, produce }} />
        {open === undefined ? null : (
          <RecordPanel
            key={`${open.partition}:${open.offset}:${records.reloads}`}
            topic={topic}
            {...open}
            row={rows[at]}
            decoders={decoders}
            onClose={() => show(undefined)}
            onFind={find}
            onSendAgain={produce}
          />
        )}
      </div>
    </div>
  )
}

/** Returns the records for the URL, and reloads them when the topic or its log has changed. */
function useCurrentRecords({ query, isLive }: RecordsParams, props: RecordsViewProps): Records {
  const { topic, facts, error, decoders, reloadCount } = props
  const records = useRecords({ ...query, decoders }, isLive, reloadCount)
  const readable = facts?.partitions.map(({ leader }) => leader >= 0)
  const isIntact = records.rows.length > 0 && !records.error && records.leaderless.length === 0
  // A paused list keeps its rows and its place during an outage.
  const onOutage = (): void => {
    if (isLive || !isIntact) records.reload()
  }
  useChange(error ?? readable, onOutage)
  const layout = useRef<unknown>(undefined)
  if (facts !== undefined) layout.current = [facts.id, facts.partitions.length]
  useChange(layout.current, records.reload)
  const isBack = records.leaderless.some((partition) => readable?.[partition])
  useChange(props.produceCount, records.refresh)
  useChange(isBack, () => isBack && records.reload())
  const newest = records.rows.at(query.place.at === 'newest' || query.search ? 0 : -1)
  useOutdated(newest ? [{ ...newest, topic }] : [], records.reload, onOutage)
  return records
}

function LeaderlessNotice({ of: { leaderless, progress } }: { readonly of: Records }) {
  if (leaderless.length === 0) return null
  const one = leaderless.length === 1
  const names = partitionNames(leaderless)
  return (
    <p class="notice warn" role="status">
      {names} {one ? 'has' : 'have'} no leader. {one ? 'Its' : 'Their'} records cannot be{' '}
      {progress === undefined ? 'shown' : 'searched'} until a leader is available.
    </p>
  )
}

interface ListProps {
  readonly records: Records
  readonly params: RecordsParams
  readonly facts: TopicInfo | undefined
  /** Index of the open record, or -1. */
  readonly at: number
  readonly scroller: RefObject<HTMLDivElement | null>
  readonly show: (row: RecordRow | undefined) => void
  readonly produce: () => void
}

function List({ records, params, facts, at, scroller, show, produce }: ListProps) {
  const { rows, held, more, release, setAtTop } = records
  const isBehind = isPausedBehind(records, params, facts)
  const toTop = (): void => {
    if (isBehind) records.reload()
    else release()
    scroller.current?.scrollTo({ top: 0 })
  }
  const isClosed = params.open === undefined
  const scrolled = (top: number): void => setAtTop(top <= 0 && isClosed)
  useEffect(() => scrolled(scroller.current!.scrollTop), [isClosed])
  return (
    <div class="list">
      {held > 0 || isBehind ? (
        <button class="button main fresh" onClick={toTop}>
          ↑ {isBehind ? 'New records' : plural(held, 'new record')}
        </button>
      ) : null}
      <Rows
        label="Records"
        kind="records"
        count={rows.length}
        scroller={scroller}
        onEnd={more}
        onScroll={scrolled}
        head={<ColumnHeaders />}
        row={(index) => (
          <Row
            key={`${rows[index]!.partition}:${rows[index]!.offset}`}
            row={rows[index]!}
            isOpen={index === at}
            show={() => show(rows[index])}
          />
        )}
      >
        <Footer records={records} params={params} produce={produce} />
      </Rows>
    </div>
  )
}

/** Returns whether live mode is off, and the topic has grown since a newest-first list was read. */
function isPausedBehind({ ends }: Records, params: RecordsParams, facts?: TopicInfo): boolean {
  if (params.isLive || params.query.place.at !== 'newest') return false
  return facts?.partitions.some(({ partition, end }) => end > (ends[partition] ?? end)) ?? false
}

export function scrollTo(scroller: HTMLDivElement, index: number): void {
  const top = index * ROW_HEIGHT
  const below = top + 2 * ROW_HEIGHT - scroller.clientHeight
  if (scroller.scrollTop > top) scroller.scrollTo({ top })
  else if (scroller.scrollTop < below) scroller.scrollTo({ top: below })
}

function ColumnHeaders() {
  return (
    <>
      <span role="columnheader" class="zone" title={`Times are shown in the ${ZONE} time zone`}>
        Time ({ZONE_NAME})
      </span>
      <span role="columnheader">Partition</span>
      <span role="columnheader">Offset</span>
      <span role="columnheader">Key</span>
      <span role="columnheader">Value</span>
    </>
  )
}

interface RowProps {
  readonly row: RecordRow
  readonly isOpen: boolean
  readonly show: () => void
}

function Row({ row, isOpen, show }: RowProps) {
  return (
    <div
      class={`row mono ${isOpen ? 'selected' : ''} ${markOf(row) === '' ? '' : 'undone'}`}
      role="row"
      aria-selected={isOpen}
      onClick={show}
    >
      <span role="cell" class="faint time" title={fullTime(row.timestamp)}>
        {time(row.timestamp)}
      </span>
      <span role="cell" class="faint">
        {row.partition}
      </span>
      <span role="cell" class="faint">
        {row.offset}
      </span>
      <KeyAndValueCells row={row} />
    </div>
  )
}

function markOf({ transaction }: RecordRow): string {
  return transaction === undefined ? '' : MARKS[transaction].sign
}

export function KeyAndValueCells({ row }: { readonly row: RecordRow }) {
  const mark = markOf(row)
  const { exception, message } = deadLetterInRow(row).failure ?? {}
  return (
    <>
      <span role="cell" class="key">
        <PreviewText shown={row.key} none="null" />
      </span>
      <span role="cell" class="value">
        {mark === '' ? null : <span class={`badge ${mark}`}>{mark}</span>}
        {exception === undefined ? null : (
          <bdi class="badge warn" title={message}>
            {oneLine(exception.split('.').at(-1)!)}
          </bdi>
        )}
        <PreviewText shown={row.value} none="tombstone" />
      </span>
    </>
  )
}

function PreviewText({
  shown,
  none,
}: {
  readonly shown: ContentPreview | null
  readonly none: string
}) {
  if (shown === null) return <span class="brief none">{none}</span>
  const { text, bytes, isBinary, isCut, format, problem } = shown
  if (bytes === 0 && (format === undefined || text === ''))
    return <span class="brief none">empty</span>
  return (
    <span class={`brief ${isBinary === true ? 'binary' : ''}`} title={format}>
      {problem === undefined ? null : (
        <span class="badge warn" title={problem}>
          not decoded
        </span>
      )}
      {isCut === true ? <span class="badge">{size(bytes)}</span> : null}
      <bdi>{isBinary === true ? text.replaceAll(/../g, '$& ') : oneLine(text)}</bdi>
    </span>
  )
}

/** Shortens text to one line, replacing whitespace and control characters with spaces. */
function oneLine(text: string): string {
  return startOf(text, 500).replaceAll(/[\s\p{Cc}]+/gu, ' ')
}

function Progress({ records }: { readonly records: Records }) {
  const { progress, stop, isAll } = records
  if (progress === undefined) return null
  const { done, total, found, isDone, unknown, doubts } = progress
  const part = total === 0 ? 1 : done / total
  const isOver = isDone || isAll
  const kept = records.rows.length
  return (
    <div class="progress" role="status">
      {isOver ? null : <progress value={part} aria-label="Search progress" />}
      <span>
        {plural(found, 'record')} found
        {found > kept ? ` (showing the newest ${count(kept)})` : ''}
        {isDone
          ? `, ${count(total)} scanned`
          : `, ${Math.floor(100 * part)}% of ${count(total)} scanned`}
      </span>
      {isOver ? null : (
        <button class="button small" onClick={stop}>
          Stop
        </button>
      )}
      {doubts?.length ? <span class="warned">{doubts.join(' ')}</span> : null}
      {isDone && found === 0 && unknown.length > 0 ? (
        <span class="warned">No record has the field {unknown.join(' or ')}.</span>
      ) : null}
    </div>
  )
}

interface FooterProps {
  readonly records: Records
  readonly params: RecordsParams
  readonly produce: () => void
}

function Footer({ records, params, produce }: FooterProps) {
  const isSearch = params.text !== ''
  const { isLoading, isAll, rows, error, errorCode } = records
  if (isLoading) return <p class="empty">{isSearch ? 'Searching…' : 'Loading…'}</p>
  if (params.kind === 'expression' && error !== undefined && errorCode === 'invalid-search') {
    return (
      <div class="empty">
        <button class="button" onClick={() => updateQuery({ as: 'text' })}>
          Search as text
        </button>
      </div>
    )
  }
  if (error !== undefined || !isAll) return null
  if (rows.length > 0) return isSearch ? null : <p class="empty">No more records.</p>
  if (isSearch) {
    return (
      <div class="empty">
        <p>No records match the search.</p>
        {params.kind === 'text' && mayBeExpression(params.text) ? (
          <button class="button" onClick={() => updateQuery({ as: 'expression' })}>
            Search as an expression
          </button>
        ) : null}
      </div>
    )
  }
  const { at } = params.query.place
  if (at === 'offset' || at === 'time')
    return <p class="empty">No records at or after this {at}.</p>
  const isLive = at === 'newest' && params.isLive
  return (
    <div class="empty">
      <p>No records to show.{isLive ? ' New records appear as they arrive.' : ''}</p>
      <button class="button" onClick={() => produce()}>
        Produce a record
      </button>
    </div>
  )
}
