// The control port's routes for the progress of consumer groups.
import { usageFailure } from '../../../base/start-failure.ts'
import { fields, timeoutIn } from './request-fields.ts'
import { count, object, type Route, timeoutMs } from './route.ts'

export const groupRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/groups/{group}/lag',
    summary: "Get a group's lag: the number of records that the group has not committed yet",
    query: { timeoutMs },
    response: object({ lag: count }),
    run: async (kafka, { path, query, signal }) => {
      const given = query.get('timeoutMs') ?? undefined
      const timeout = timeoutIn(given !== undefined && /^\d+$/.test(given) ? Number(given) : given)
      return { lag: await kafka.lag(path['group']!, { signal, ...timeout }) }
    },
  },
  {
    method: 'POST',
    path: '/groups/{group}/wait',
    summary:
      'Wait until a consumer group has no lag, or until it has started fetching from ' +
      'all its partitions',
    body: object({
      until: {
        enum: ['committed', 'reading'],
        description:
          'committed (default): the group has committed every record. reading: its ' +
          'consumers are fetching from all their partitions and will not miss the next ' +
          'record',
      },
      members: { ...count, description: 'With reading: the exact number of members' },
      timeoutMs,
    }),
    run: (kafka, { path, body, signal }) => {
      const wanted = fields(body, ['until', 'members', 'timeoutMs'])
      const options = { signal, ...timeoutIn(wanted['timeoutMs']) }
      const { until = 'committed', members } = wanted
      if (until === 'committed' && members !== undefined)
        throw usageFailure('The field "members" needs "until": "reading".')
      if (until === 'committed') return kafka.waitForNoLag(path['group']!, options)
      const size = members === undefined ? {} : { members: members as number }
      if (until === 'reading') return kafka.waitForGroup(path['group']!, { ...options, ...size })
      throw usageFailure(
        'Invalid value for "until": expected "committed" or "reading", got ' +
          `${JSON.stringify(until)}.`,
      )
    },
  },
  {
    method: 'POST',
    path: '/groups/wait',
    summary:
      'Wait until all groups have no lag at the same time, including those that have left ' +
      'since the last reset without committing what they received',
    body: object({ timeoutMs }),
    run: (kafka, { body, signal }) =>
      kafka.waitForNoLag({ signal, ...timeoutIn(fields(body, ['timeoutMs'])['timeoutMs']) }),
  },
]
