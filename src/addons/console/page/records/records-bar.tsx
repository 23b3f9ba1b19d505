// The toolbar above the record list: search, start position, partition and live mode.
import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { updateQuery } from '../routing.ts'
import { localTime, ZONE_NAME } from '../format.ts'
import { useShortcuts, useInputText } from '../hooks.ts'
import { NamedFilters } from './named-filters.tsx'
import { PlaceInput } from './place-input.tsx'
import { kindOf } from '../../../record-search/search-kind.ts'
import type { RecordsParams } from './records-params.ts'

interface BarProps {
  readonly params: RecordsParams
  readonly partitions: number
  readonly reload: () => void
  readonly children: ComponentChildren
}

export function RecordsBar({ params, partitions, reload, children }: BarProps) {
  const { query, isLive } = params
  const partition = query.partitions === null ? '' : query.partitions.join(',')
  const canBeLive = query.place.at === 'newest' && query.search === undefined
  return (
    <div class="bar">
      <SearchField params={params} reload={reload} />
      <NamedFilters topic={query.topic} />
      <PositionField params={params} />
      {partitions < 2 && partition === '' ? null : (
        <select
          class="field"
          aria-label="Partition"
          value={partition}
          onChange={(event) => updateQuery({ partition: event.currentTarget.value, record: null })}
        >
          <option value="">All partitions</option>
          {partition.includes(',') ? <option value={partition}>{partition}</option> : null}
          {Array.from({ length: partitions }, (_, each) => (
            <option key={each} value={`${each}`}>
              Partition {each}
            </option>
          ))}
        </select>
      )}
      {children}
      <button
        class={`button live ${canBeLive && isLive ? 'on' : ''}`}
        aria-pressed={canBeLive && isLive}
        disabled={!canBeLive}
        title={
          canBeLive
            ? 'Show new records as they arrive (L)'
            : 'To use live mode, sort by “Newest first” and clear the search'
        }
        onClick={() => updateQuery({ live: isLive ? 'off' : null }, { replace: true })}
      >
        <span class="dot" /> Live
      </button>
    </div>
  )
}

function SearchField({ params, reload }: Pick<BarProps, 'params' | 'reload'>) {
  const [typed, setTyped] = useInputText(params.text)
  const field = useRef<HTMLInputElement>(null)
  useShortcuts({ '/': () => field.current?.focus() })
  const kind = typed === params.text ? params.kind : kindOf(typed)
  const search = (text: string): void => {
    updateQuery({ q: text, record: null, ...(text === params.text ? {} : { as: null }) })
  }
  const toggle = (): void => {
    updateQuery({ q: typed, as: kind === 'text' ? 'expression' : 'text', record: null })
  }
  return (
    <form
      class="search grow"
      role="search"
      onSubmit={(event) => {
        event.preventDefault()
        search(typed)
        if (typed === params.text) reload()
      }}
    >
      <input
        ref={field}
        class="field mono"
        type="search"
        spellcheck={false}
        placeholder="Text or expression, such as value.amount > 100"
        aria-label="Search all records by text or expression"
        value={typed}
        onInput={(event) => {
          setTyped(event.currentTarget.value)
          if (event.currentTarget.value === '' && params.text !== '') search('')
        }}
        onKeyDown={(event) => {
          if (event.key === 'Escape') event.currentTarget.blur()
        }}
      />
      {typed === '' ? null : (
        <>
          <button
            type="button"
            class="badge kind"
            title="Switch between text and expression search"
            onClick={toggle}
          >
            {kind}
          </button>
          {typed === params.text ? null : <button class="button small main">Search</button>}
        </>
      )}
    </form>
  )
}

const START_POSITIONS = {
  newest: 'Newest first',
  oldest: 'Oldest first',
  offset: 'From offset',
  time: 'From time',
} as const

type PositionName = keyof typeof START_POSITIONS

function PositionField({ params }: { readonly params: RecordsParams }) {
  const { place, search } = params.query
  const [chosen, setChosen] = useState<PositionName>(place.at)
  useEffect(() => setChosen(place.at), [place.at])
  const choose = (name: PositionName): void => {
    setChosen(name)
    if (name === 'newest') updateQuery({ from: null, record: null })
    if (name === 'oldest') updateQuery({ from: 'oldest', record: null })
    if (name === 'time') setTime(localTime(Date.now() - 3_600_000))
  }
  const setTime = (text: string): void => {
    updateQuery({ from: `time:${new Date(text).toISOString()}`, record: null })
  }
  // A search always lists its newest matches first.
  const names =
    search === undefined ? (['newest', 'oldest', 'offset', 'time'] as const) : SEARCH_POSITIONS
  return (
    <>
      <select
        class="field"
        aria-label="Start position"
        value={search !== undefined && chosen === 'oldest' ? 'newest' : chosen}
        onChange={(event) => choose(event.currentTarget.value as PositionName)}
      >
        {names.map((name) => (
          <option key={name} value={name}>
            {search !== undefined && name === 'newest' ? 'All records' : START_POSITIONS[name]}
          </option>
        ))}
      </select>
      {chosen === 'offset' ? (
        <PlaceInput
          kind="offset"
          label="Offset"
          value={place.at === 'offset' ? `${place.offset}` : ''}
          onDone={(text) => updateQuery({ from: `offset:${Number(text)}`, record: null })}
        />
      ) : null}
      {chosen === 'time' ? (
        <PlaceInput
          kind="time"
          label={`Time (${ZONE_NAME})`}
          value={place.at === 'time' ? localTime(place.time) : ''}
          onDone={setTime}
        />
      ) : null}
    </>
  )
}

const SEARCH_POSITIONS = ['newest', 'offset', 'time'] as const
