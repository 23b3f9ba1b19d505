// The control port's routes that report what the broker has seen.
import type { ApiName } from '../requests/request-log.ts'
import { count, Lines, object, type Route, text } from './route.ts'
import { FINDING_KINDS } from '../../../base/finding-kinds.ts'

const finding = object(
  {
    kind: { enum: FINDING_KINDS },
    message: { ...text, description: 'What happened' },
    fix: { ...text, description: 'What to change' },
    clientId: { ...text, description: 'The client to change' },
    group: text,
    topic: text,
    partition: count,
    offset: count,
    timestamp: { ...count, description: 'Milliseconds since the epoch' },
  },
  ['kind', 'message', 'fix', 'clientId', 'timestamp'],
)

export const reportRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/diagnostics',
    summary: "Get a report for a failed test, with recent requests and the broker's log",
    query: { topic: { ...text, description: "Add this topic's latest records to the report" } },
    response: object({ text }),
    run: async (kafka, { query }) => ({
      text: await kafka.diagnostics(query.get('topic') ?? undefined),
    }),
  },
  {
    method: 'GET',
    path: '/requests',
    summary: 'List the requests that clients have sent since the start or the last reset',
    query: { api: { ...text, description: 'The name of the Kafka API, such as Produce' } },
    response: object({ api: text, version: count, clientId: text, topics: { type: 'array' } }),
    isLines: true,
    run: (kafka, { query }) => {
      const api = query.get('api')
      const all = api === null ? kafka.requests() : kafka.requests(api as ApiName)
      return new Lines([all])
    },
  },
  {
    method: 'GET',
    path: '/findings',
    summary:
      'List the probable client bugs that the broker has detected since startup or the last ' +
      'reset',
    response: { type: 'array', items: finding },
    run: (kafka) => kafka.findings(),
  },
]
