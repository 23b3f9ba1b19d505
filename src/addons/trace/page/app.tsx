// The trace page: the diagnosis, the filters, one pane for each timeline, and the selected event.
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { plural } from '../../../../base/number-text.ts'
import { Beetle } from '../../ui/beetle.tsx'
import { ThemeButton } from '../../ui/theme-button.tsx'
import { textOf, type Timeline, type TraceDocument } from '../document.ts'
import { durationText } from '../events.ts'
import { pathOf } from '../record-path.ts'
import { Details } from './details.tsx'
import { EventList } from './event-list.tsx'
import { type Filter, filtered, NO_FILTER, topicsOf } from './filter.ts'
import { Lanes } from './lanes.tsx'

interface Selection {
  readonly timeline: number
  readonly event: number
}

const NO_PATH: readonly number[] = []

export function App({ trace }: { readonly trace: TraceDocument }) {
  const { timelines, diagnosis } = trace
  const cause =
    diagnosis?.event === undefined
      ? undefined
      : { timeline: timelines.length - 1, event: diagnosis.event }
  const [filter, setFilter] = useState(NO_FILTER)
  const [selection, setSelection] = useState<Selection | undefined>(cause)
  const timeline = selection && timelines[selection.timeline]!
  const record = selection && timeline!.events[selection.event]!.record
  // A commit belongs to several records, so the path stays while the user steps along it.
  const followed = useRef<{ timeline?: Timeline; path: readonly number[] }>({ path: NO_PATH })
  const path = useMemo(() => {
    const last = followed.current
    if (timeline === undefined) return NO_PATH
    if (last.timeline === timeline && last.path.includes(selection!.event)) return last.path
    followed.current = { timeline, path: record === undefined ? NO_PATH : pathOf(timeline, record) }
    return followed.current.path
  }, [selection])
  const paths = useMemo(
    () => timelines.map((one) => (one === timeline ? path : pathOfTwin(one, timeline, path))),
    [path],
  )
  const reveal = (wanted: Selection): void => {
    if (!filtered(timelines[wanted.timeline]!, filter).includes(wanted.event)) setFilter(NO_FILTER)
    setSelection({ ...wanted })
  }
  return (
    <div class={timelines.length > 1 ? 'app compared' : 'app'}>
      <Summary trace={trace} showCause={cause && (() => reveal(cause))} />
      <main>
        <Toolbar timelines={timelines} filter={filter} change={setFilter} />
        <div class="panes">
          {timelines.map((one, index) => (
            <Pane
              timeline={one}
              filter={filter}
              selection={selection?.timeline === index ? selection : undefined}
              path={paths[index]!}
              select={(event) =>
                event === undefined ? setSelection(undefined) : reveal({ timeline: index, event })
              }
            />
          ))}
        </div>
        <Details
          timeline={timeline}
          index={selection?.event}
          path={path}
          select={(event) => reveal({ timeline: selection!.timeline, event })}
        />
      </main>
    </div>
  )
}

/** Returns the path in `other` of the record that is most like the one that `path` follows. */
function pathOfTwin(other: Timeline, own: Timeline | undefined, path: readonly number[]) {
  const index = path.map((step) => own!.events[step]!.record).find((one) => one !== undefined)
  if (index === undefined) return NO_PATH
  const { topic, key, value } = own!.records[index]!
  const twin = other.records.findIndex(
    (one) =>
      one.topic === topic && textOf(one.key) === textOf(key) && textOf(one.value) === textOf(value),
  )
  return twin === -1 ? NO_PATH : pathOf(other, twin)
}

function Summary(props: { trace: TraceDocument; showCause: (() => void) | undefined }) {
  const { title, failure, failedAt, diagnosis, notices } = props.trace
  const sentence = diagnosis?.sentence
  return (
    <header>
      <div class="title">
        <span class="brand">
          <Beetle /> Samsa trace
        </span>
        <h1>{title}</h1>
        {failure !== undefined && <span class="badge bad">Failed</span>}
        <ThemeButton />
      </div>
      {sentence ? (
        <section class="cause" aria-label="Summary">
          <div>
            {diagnosis.isInferred && <h2>Likely cause</h2>}
            <p class="sentence">{sentence}</p>
            {diagnosis.advice && <p class="advice">{diagnosis.advice}</p>}
          </div>
          {props.showCause && (
            <button type="button" class="button" onClick={props.showCause}>
              Show event
            </button>
          )}
        </section>
      ) : (
        failure !== undefined && <p class="notice">Samsa found no likely cause in the traffic.</p>
      )}
      {failedAt && (
        <p class="failed-line">
          Failed at <span class="mono">{`${failedAt.file}:${failedAt.line}`}</span>{' '}
          {failedAt.code && <code>{failedAt.code}</code>}
        </p>
      )}
      {failure && (
        <details class="failure" open={!sentence}>
          <summary>
            Failure message <span class="mono faint">{failure.split('\n', 1)[0]}</span>
          </summary>
          <pre tabIndex={0}>{failure}</pre>
        </details>
      )}
      {notices.map((notice) => (
        <p class="notice warn">{notice}</p>
      ))}
    </header>
  )
}

interface ToolbarProps {
  readonly timelines: readonly Timeline[]
  readonly filter: Filter
  readonly change: (filter: Filter) => void
}

function Toolbar({ timelines, filter, change }: ToolbarProps) {
  const search = useRef<HTMLInputElement>(null)
  const names = useMemo(() => {
    const topics = new Set<string>()
    for (const timeline of timelines) {
      for (const event of timeline.events)
        for (const one of topicsOf(event, timeline)) topics.add(one)
    }
    return {
      lane: [...new Set(timelines.flatMap(({ lanes }) => lanes))],
      topic: [...topics].sort(),
    }
  }, [])
  useEffect(() => {
    addEventListener('keydown', (event) => {
      if (event.key !== '/' || event.target === search.current) return
      event.preventDefault()
      search.current!.focus()
      search.current!.select()
    })
  }, [])
  const menu = (field: 'lane' | 'topic', label: string) => (
    <select
      class="field"
      aria-label={label}
      value={filter[field]}
      onChange={({ currentTarget }) => change({ ...filter, [field]: currentTarget.value })}
    >
      <option value="">All {label.toLowerCase()}s</option>
      {names[field].map((name) => (
        <option value={name}>{name}</option>
      ))}
    </select>
  )
  return (
    <div class="toolbar" role="search">
      <input
        ref={search}
        class="field"
        type="search"
        aria-label="Filter by text"
        placeholder="Filter by key, value or text  ( / )"
        value={filter.text}
        onInput={({ currentTarget }) => change({ ...filter, text: currentTarget.value })}
      />
      {menu('lane', 'Client')}
      {menu('topic', 'Topic')}
      <button
        type="button"
        class="button"
        aria-pressed={filter.onlyProblems}
        onClick={() => change({ ...filter, onlyProblems: !filter.onlyProblems })}
      >
        Only problems
      </button>
    </div>
  )
}

interface PaneProps {
  readonly timeline: Timeline
  readonly filter: Filter
  readonly selection: Selection | undefined
  readonly path: readonly number[]
  readonly select: (event: number | undefined) => void
}

function Pane({ timeline, filter, selection, path, select }: PaneProps) {
  const { label = 'Timeline', events } = timeline
  const rows = useMemo(() => filtered(timeline, filter), [filter])
  const totals = useMemo(() => {
    const count = (kind: string): number =>
      events.filter((event) => event.kind === kind && event.error === undefined).length
    const duration = durationText(events.at(-1)?.at ?? 0)
    return `${plural(count('write'), 'write')}, ${count('delivery').toLocaleString('en-US')} received, ${duration}`
  }, [])
  const part = rows.length < events.length ? `${rows.length.toLocaleString('en-US')} of ` : ''
  const shared = { timeline, rows, path, select }
  return (
    <section class="pane" aria-label={label}>
      <div class="pane-title">
        <h2>{label}</h2>
        <span class="faint" role="status">
          {part}
          {plural(events.length, 'event')}: {totals}
        </span>
      </div>
      <Lanes {...shared} selected={selection?.event} />
      <EventList {...shared} selection={selection} />
    </section>
  )
}
