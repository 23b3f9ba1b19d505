// The log search API for support users and admins, as in GET /logs?words=car-07+speeding&level=info
import type { ApiRequest } from './api.ts'
import { type LogEntry, openSearch, wordsOf } from './logs.ts'
import { requireRole, type User } from './roles.ts'

const MAX_LINES = 50

interface SearchResult {
  hits: { total: { value: number }; hits: { _source: LogEntry & { service: string } }[] }
  aggregations?: { services: { buckets: { key: string; doc_count: number }[] } }
}

export async function searchLogs({ caller, query }: ApiRequest<User>) {
  requireRole(caller, 'support')
  const filter: object[] = ['service', 'level']
    .filter((field) => query.get(field))
    .map((field) => ({ term: { [field]: query.get(field) } }))
  const words = wordsOf(query.get('words') ?? '')
  // A `match` query has no query syntax, so user input is always treated as plain words.
  if (words) filter.push({ match: { words: { query: words, operator: 'and' } } })

  const search = {
    query: { bool: { filter } },
    sort: [{ time: 'desc' }, { position: 'desc' }],
    size: MAX_LINES,
    _source: ['time', 'service', 'level', 'message'],
    track_total_hits: true,
    aggs: { services: { terms: { field: 'service', size: 100, order: { _key: 'asc' } } } },
  }
  const path = '/logs/_search?ignore_unavailable=true'
  const { hits, aggregations } = await openSearch<SearchResult>('POST', path, [search])
  const buckets = aggregations?.services.buckets ?? []
  return {
    total: hits.total.value,
    services: Object.fromEntries(buckets.map((each) => [each.key, each.doc_count])),
    lines: hits.hits.map((hit) => hit._source),
  }
}
