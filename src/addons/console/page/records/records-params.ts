// Parses the state of the Records tab from the URL query, such as
// ?from=time:2026-12-24T18:00:00&partition=2&q=text.
import type { StartPosition } from '../../contract.ts'
import { ZONE } from '../format.ts'
import type { RecordsQuery } from './records-state.ts'
import { kindOf, type SearchKind } from '../../../record-search/search-kind.ts'

export interface RecordsParams {
  readonly query: RecordsQuery
  readonly text: string
  readonly kind: SearchKind
  readonly isLive: boolean
  /** Partition and offset of the record that is open. */
  readonly open: { readonly partition: number; readonly offset: number } | undefined
}

export function parseRecordsParams(topic: string, query: URLSearchParams): RecordsParams {
  const text = query.get('q') ?? ''
  const chosen = query.get('as')
  const kind = chosen === 'text' || chosen === 'expression' ? chosen : kindOf(text)
  const partition = query.get('partition')
  const place = parseStartPosition(query.get('from') ?? '')
  const [, openPartition, openOffset] = /^(\d+):(\d+)$/.exec(query.get('record') ?? '') ?? []
  const search = kind === 'expression' ? { expression: text, zone: ZONE } : { text }
  return {
    text,
    kind,
    isLive: query.get('live') !== 'off',
    open:
      openOffset === undefined
        ? undefined
        : { partition: Number(openPartition), offset: Number(openOffset) },
    query: {
      topic,
      partitions: partition === null ? null : partition.split(',').map(Number),
      place,
      ...(text === '' ? {} : { search }),
    },
  }
}

function parseStartPosition(text: string): StartPosition {
  if (text === 'oldest') return { at: 'oldest' }
  const [, at, value = ''] = /^(offset|time):(.+)$/.exec(text) ?? []
  if (at === 'offset' && /^\d+$/.test(value)) return { at, offset: Number(value) }
  const time = Date.parse(value)
  return at === 'time' && !Number.isNaN(time) ? { at, time } : { at: 'newest' }
}
