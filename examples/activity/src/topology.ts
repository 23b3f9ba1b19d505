// The stream processor. It computes four results from the events, each in a named state store.
import {
  type KStream,
  Serdes,
  SessionWindows,
  StreamsBuilder,
  TimeWindows,
  type Topology,
} from 'samsa/streams'
import { notInFuture, required } from '../../lib/dead-letters.ts'
import { EVENT_SERDES, type Events, type Topic } from './events.ts'

export const WINDOW_MS = 1000
export const HISTORY_MS = 30_000
export const SESSION_GAP_MS = 10_000
/** A window still accepts events that arrive this late. */
const GRACE_MS = 30_000
const MAX_COMMENTS = 10
const MAX_VISITOR_BYTES = 100

export function buildTopology(): Topology {
  const builder = new StreamsBuilder()
  const key = Serdes.string
  const stream = <T extends Topic>(topic: T): KStream<string, Events[T]> =>
    builder
      .stream<Uint8Array, Events[T]>(topic, {
        key: Serdes.bytes,
        value: EVENT_SERDES[topic],
        timestamp: notInFuture,
      })
      .map((visitor, event) => [visitorOf(visitor), required(event)], {
        key,
        value: EVENT_SERDES[topic],
      })

  const comments = stream('comments')
  const activities = stream('page-views')
    .mapValues(({ article }) => `read ${article}`, Serdes.string)
    .merge(stream('searches').mapValues(({ words }) => `searched for ${words}`, Serdes.string))
    .merge(comments.mapValues(({ article }) => `commented on ${article}`, Serdes.string))

  // The events are keyed by visitor. groupBy repartitions them, so that one task sees all
  // occurrences of an activity.
  const byActivity = activities.groupBy((_visitor, activity) => activity, { key, name: 'by-name' })

  // 1. A running total of each activity, which other applications can read from a topic.
  byActivity.count({ as: 'counts' }).toStream().to('activity-counts')

  // 2. The same count for each second, in tumbling windows.
  byActivity
    .windowedBy(TimeWindows.ofSizeAndGrace(WINDOW_MS, GRACE_MS))
    .count({ as: 'traffic', retentionMs: HISTORY_MS + GRACE_MS })

  // 3. The visits. A session window grows until its visitor has been idle for the gap.
  activities
    .groupByKey({ name: 'by-visitor' })
    .windowedBy(SessionWindows.ofInactivityGapAndGrace(SESSION_GAP_MS, GRACE_MS))
    .count({ as: 'visits' })

  // 4. The latest comments on each article.
  comments
    .groupBy((_visitor, { article }) => article, { key })
    .aggregate(
      (): string[] => [],
      (_article, { text }, latest) => [...latest, text].slice(-MAX_COMMENTS),
      { as: 'latest', value: Serdes.json<string[]>() },
    )
    .toStream()
    .to('latest-comments')

  return builder.build()
}

/** Another producer may send any key, or none. All events without one count as one visitor. */
function visitorOf(key: Uint8Array | null): string {
  return new TextDecoder().decode(key?.subarray(0, MAX_VISITOR_BYTES))
}
