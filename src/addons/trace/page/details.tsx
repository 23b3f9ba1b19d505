// The panel for the selected event: its fields, its record, and the path of that record.
import { plural } from '../../../../base/number-text.ts'
import type { ShownEvent, ShownPayload, ShownRecord, Timeline } from '../document.ts'
import { textOf } from '../document.ts'
import { positionText } from '../events.ts'
import { hasTakenEffect } from '../record-path.ts'
import { JsonText } from './json-text.tsx'
import { badgesOf, elapsedText, labelOf, toneOf } from './wording.ts'

const MAX_STEPS = 100
const KEYS = [
  ['↑ ↓', 'Select an event'],
  ['← →', 'Follow the selected record'],
  ['n p', 'Next and previous problem'],
  ['/', 'Filter by text'],
  ['Esc', 'Clear the selection'],
]

interface DetailsProps {
  readonly timeline: Timeline | undefined
  readonly index: number | undefined
  readonly path: readonly number[]
  readonly select: (event: number) => void
}

export function Details({ timeline, index, path, select }: DetailsProps) {
  const event = timeline?.events[index!]
  if (timeline === undefined || event === undefined) return <Help />
  const followed = path.map((i) => timeline.events[i]!.record).find((one) => one !== undefined)
  const record = followed === undefined ? undefined : timeline.records[followed]!
  const { text, detail, advice } = event
  return (
    <section class="details" aria-label="Selected event" tabIndex={0}>
      <div>
        <h2 class={toneOf(event)}>
          <span class="label">{labelOf(event)}</span>{' '}
          {text === undefined && record && <span class="mono">{positionText(record)}</span>}
        </h2>
        {text && <p>{text}</p>}
        {detail && <pre>{detail}</pre>}
        {advice && <p class="notice">{advice}</p>}
        <Fields timeline={timeline} event={event} />
      </div>
      {record && (
        <div>
          <h3>Path of {positionText(record)}</h3>
          <p class="faint">{pathSummary(timeline, record, path)}</p>
          <Steps timeline={timeline} index={index} path={path} select={select} />
        </div>
      )}
      {record && <Content record={record} />}
    </section>
  )
}

function Help() {
  return (
    <section class="details help" aria-label="Selected event" tabIndex={0}>
      <p class="faint">Select a record to see who wrote it, received it and committed it.</p>
      <dl>
        {KEYS.map(([keys, action]) => (
          <>
            <dt>
              <kbd>{keys}</kbd>
            </dt>
            <dd>{action}</dd>
          </>
        ))}
      </dl>
    </section>
  )
}

function Fields({ timeline, event }: { readonly timeline: Timeline; readonly event: ShownEvent }) {
  const { lane, at, kind, name, group, transaction, error, heartbeats } = event
  const fields = {
    Client: timeline.lanes[lane],
    Time: new Date(timeline.startedAt + at).toISOString(),
    Kind: kind === 'hazard' || kind === 'finding' ? name : undefined,
    Group: group,
    Transaction: transaction,
    Error: error,
    Repeated: event.count === undefined ? undefined : badgesOf(event, timeline).at(-1)![0],
    Heartbeats: heartbeats,
  }
  return (
    <dl>
      {Object.entries(fields).map(
        ([label, value]) =>
          value !== undefined && (
            <>
              <dt>{label}</dt>
              <dd>{value}</dd>
            </>
          ),
      )}
    </dl>
  )
}

function Steps({ timeline, index, path, select }: DetailsProps & { readonly timeline: Timeline }) {
  return (
    <ol class="steps">
      {path.slice(0, MAX_STEPS).map((step) => {
        const event = timeline.events[step]!
        const { kind, at, lane, offset, outcome, nth } = event
        const remarks = [
          kind === 'commit' && `offset ${offset}`,
          outcome,
          kind === 'delivery' && nth !== undefined && `delivery ${nth}`,
        ]
        return (
          <li>
            <button
              type="button"
              class={toneOf(event)}
              aria-current={step === index}
              onClick={() => select(step)}
            >
              <span class="label">{labelOf(event)}</span>
              <span class="what">
                {[timeline.lanes[lane], ...remarks].filter(Boolean).join(', ')}
              </span>
              <span class="time mono">{elapsedText(at)}</span>
            </button>
          </li>
        )
      })}
      {path.length > MAX_STEPS && (
        <li class="faint">{plural(path.length - MAX_STEPS, 'more step')}</li>
      )}
    </ol>
  )
}

function pathSummary(
  { events, isLive }: Timeline,
  record: ShownRecord,
  path: readonly number[],
): string {
  const steps = path.map((index) => events[index]!)
  const write = steps.find(({ kind }) => kind === 'write')
  if (write?.error !== undefined) return 'The broker responded to this write with an error.'
  const count = steps.filter(({ kind }) => kind === 'delivery').length
  const groups = new Set(
    steps
      .filter((step) => step.kind === 'commit' && hasTakenEffect(step))
      .map(({ group }) => group),
  )
  const when = isLive ? ' in this recording' : ''
  const isShared = steps.some(({ kind }) => kind === 'acknowledge')
  return [
    write === undefined && 'Its write is not in this trace.',
    record.transaction === 'aborted' && 'Its transaction was aborted.',
    record.transaction === 'open' && `Its transaction was not committed${when}.`,
    count === 0
      ? `No client received it${when}.`
      : `Received ${count === 1 ? 'once' : `${count} times`}.`,
    groups.size > 0 && `Covered by a commit of ${[...groups].join(', ')}.`,
    groups.size === 0 && count > 0 && !isShared && `No commit covers it${when}.`,
  ]
    .filter(Boolean)
    .join(' ')
}

function Content({ record }: { readonly record: ShownRecord }) {
  const { key, value, headers = [], omittedHeaders, timestamp } = record
  const date = new Date(timestamp)
  return (
    <div>
      <Payload title="Key" payload={key} />
      <Payload title="Value" payload={value} />
      {headers.length > 0 && <h3>Headers</h3>}
      <dl class="mono">
        {headers.map(([name, one]) => (
          <>
            <dt>{name}</dt>
            <dd>
              {textOf(one) ?? <i>null</i>}
              {typeof one === 'object' && one && <span class="faint"> ({one.note})</span>}
            </dd>
          </>
        ))}
      </dl>
      {omittedHeaders && <p class="faint">{plural(omittedHeaders, 'more header')} left out.</p>}
      <p class="faint">Timestamp {Number.isNaN(date.getTime()) ? timestamp : date.toISOString()}</p>
    </div>
  )
}

function Payload(props: { readonly title: string; readonly payload: ShownPayload | null }) {
  const { title, payload } = props
  const text = textOf(payload)
  return (
    <>
      <h3>
        {title} {typeof payload === 'object' && <span class="faint">{payload?.note}</span>}
      </h3>
      <pre>{text ? <JsonText text={text} /> : <i>{text === null ? 'null' : 'empty'}</i>}</pre>
    </>
  )
}
