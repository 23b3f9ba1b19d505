// The side panel that shows one complete record.
import { looksBinary } from '../../binary-content.ts'
import type {
  Content,
  Decoded,
  Decoders,
  RecordRow,
  ContentPreview,
  FullRecord,
} from '../../contract.ts'
import { callApi } from '../api-client.ts'
import { useCanChange } from '../cluster.ts'
import { ContentView, CopyButton } from '../components/content.tsx'
import { DeadLetterCause } from './dead-letters.tsx'
import { Failure } from '../components/dialog.tsx'
import { RecordWay } from '../flow/record-way.tsx'
import { fullTime, time } from '../format.ts'
import { usePolled } from '../hooks.ts'
import { pathToOffset, pathToSearch } from '../routing.ts'
import { traceIdOf } from './trace-id.ts'

interface PanelProps {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  /** The record's row in the list, if it is loaded. */
  readonly row: RecordRow | undefined
  readonly decoders: Decoders
  readonly onClose: () => void
  readonly onFind: (path: string, json: string) => void
  /** Set outside the topic's own page, to link to the record there. */
  readonly showsTopic?: boolean
  readonly onSendAgain?: (record: FullRecord, to?: string) => void
}

export function RecordPanel(props: PanelProps) {
  const { topic, partition, offset, row, decoders, onClose, onFind, onSendAgain } = props
  const canChange = useCanChange()
  const known = row === undefined ? undefined : fullRecordFrom(row)
  const place = { topic, partition, offset, decoders }
  const { response, error } = usePolled(
    `${partition}:${offset}:${row?.fingerprint}:${JSON.stringify(decoders)}`,
    0,
    (signal) => (known === undefined ? callApi('record', place, signal) : Promise.resolve(known)),
  )
  const record = known ?? response
  return (
    <aside class="panel" aria-label="Record">
      <header>
        <h2 class="mono clipped">
          {props.showsTopic === true ? (
            <a href={pathToOffset(topic, partition, offset)}>{topic} </a>
          ) : null}
          {partition}:{offset}
        </h2>
        <span class="faint" title={record === undefined ? '' : fullTime(record.timestamp)}>
          {record === undefined ? '' : time(record.timestamp)}
        </span>
        <span class="grow" />
        <CopyButton label="Copy link" text={() => location.href} />
        {canChange && record !== undefined && onSendAgain !== undefined ? (
          <button class="button plain small" onClick={() => onSendAgain(record)}>
            Resend
          </button>
        ) : null}
        <button class="button plain icon" aria-label="Close the record" onClick={onClose}>
          ✕
        </button>
      </header>
      <div class="panel-body">
        <Failure error={error} />
        {row?.transaction === undefined ? null : (
          <p class="notice">{MARKS[row.transaction].text}</p>
        )}
        {record === undefined ? (
          error === undefined ? (
            <p class="empty">Loading…</p>
          ) : null
        ) : (
          <>
            <DeadLetterCause
              topic={topic}
              record={record}
              onEdit={onSendAgain && ((to) => onSendAgain(record, to))}
            />
            <Contents record={record} onFind={onFind} />
            <RelatedSearches record={record} />
            <RecordWay topic={topic} partition={partition} offset={offset} />
          </>
        )}
      </div>
    </aside>
  )
}

function Contents({
  record,
  onFind,
}: { readonly record: FullRecord } & Pick<PanelProps, 'onFind'>) {
  return (
    <>
      <ContentView
        title="Value"
        path="value"
        content={record.value}
        decoded={record.decoded?.value}
        onFind={onFind}
      />
      <ContentView
        title="Key"
        path="key"
        content={record.key}
        decoded={record.decoded?.key}
        onFind={onFind}
      />
      {/* Expressions see a header as a string, so its fields cannot be searched. */}
      {record.headers.map(([name, content], i) => (
        <ContentView key={`${i} ${name}`} title={`Header ${name}`} path="" content={content} />
      ))}
    </>
  )
}

/** A longer key may not fit into a URL. */
const MAX_SEARCHED_KEY_LENGTH = 1000

function RelatedSearches({ record }: { readonly record: FullRecord }) {
  const key = textOf(record.decoded?.key) || textOf(record.key)
  const canFindKey = key !== '' && key.length <= MAX_SEARCHED_KEY_LENGTH && !looksBinary(key)
  const header = record.headers.findLast(([name]) => name.toLowerCase() === 'traceparent')
  const traceId = traceIdOf(textOf(header?.[1]))
  return (
    <div class="related">
      {canFindKey ? (
        <a class="button small" href={pathToSearch(key, 'key')}>
          Find this key in all topics
        </a>
      ) : null}
      {traceId === undefined ? null : (
        <a class="button small" href={pathToSearch(traceId)}>
          Find this trace in all topics
        </a>
      )}
    </div>
  )
}

function textOf(content: Content | Decoded | undefined): string {
  return content && 'text' in content ? content.text : ''
}

export const MARKS = {
  committed: { sign: '', text: 'This record is part of a committed transaction.' },
  aborted: {
    sign: 'aborted',
    text:
      'This record is part of an aborted transaction. Consumers with read_committed never see ' +
      'it.',
  },
  open: {
    sign: 'open',
    text:
      'This record is part of an open transaction. Consumers with read_committed wait until ' +
      'the transaction ends.',
  },
  waiting: {
    sign: 'waiting',
    text: 'Consumers with read_committed cannot see this record until an open transaction ends.',
  },
} as const

/**
 * Builds the complete record from a list row. Returns undefined if the row is truncated, binary or
 * decoded, in which case the record must be fetched.
 */
function fullRecordFrom({
  partition,
  offset,
  timestamp,
  ...row
}: RecordRow): FullRecord | undefined {
  if (row.hasMoreHeaders === true) return undefined
  const parts = [row.key, row.value, ...row.headers.map(({ value }) => value)]
  if (parts.some((part) => part?.isCut === true || part?.isBinary === true)) return undefined
  if (parts.some((part) => (part?.format ?? part?.problem) !== undefined)) return undefined
  const headers = row.headers.map(({ name, value }) => [name, contentOf(value)] as const)
  const key = contentOf(row.key)
  const value = contentOf(row.value)
  return { partition, offset, timestamp, key, value, headers, fingerprint: row.fingerprint }
}

function contentOf(shown: ContentPreview | null): Content {
  return shown === null ? null : { text: shown.text }
}
