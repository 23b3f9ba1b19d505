// The log search API for support users and admins. Example: GET /logs?words=car-07+speeding&service=notify&level=info
import { serveApi } from '../shared/api.js'
import { openTables } from '../shared/kafka.js'
import { openSearch, wordsOf } from '../shared/opensearch.js'
import { requireRole } from '../shared/roles.js'

const MAX_LINES = 50

async function search({ caller, query }) {
  requireRole(caller, 'support')
  const words = wordsOf(query.get('words') ?? '')
  const filter = [
    ...['service', 'level']
      .filter((field) => query.get(field))
      .map((field) => ({ term: { [field]: query.get(field) } })),
    // A `match` query has no query syntax, so user input is always treated as plain words.
    ...(words ? [{ match: { words: { query: words, operator: 'and' } } }] : []),
  ]
  const { hits, aggregations } = await openSearch('POST', '/logs/_search?ignore_unavailable', {
    query: { bool: { filter } },
    sort: [{ time: 'desc' }, { position: 'desc' }],
    size: MAX_LINES,
    _source: ['time', 'service', 'level', 'message'],
    track_total_hits: true,
    aggs: { services: { terms: { field: 'service', size: 100, order: { _key: 'asc' } } } },
  })
  return {
    total: hits.total.value,
    services: Object.fromEntries((aggregations?.services.buckets ?? []).map((each) => [each.key, each.doc_count])),
    lines: hits.hits.map((hit) => hit._source),
  }
}

const [users] = await openTables('users')
serveApi(process.env.SEARCH_URL, { 'GET /logs': search }, users)
