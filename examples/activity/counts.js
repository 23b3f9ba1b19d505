// Counts the activity of all visitors, and keeps the latest comments on each article.
import { Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../lib/application.js'

const json = { key: Serdes.string, value: Serdes.json() }
const builder = new StreamsBuilder()
const comments = builder.stream('comments', json)

// The records are keyed by visitor. groupBy repartitions them by activity, so that equal activities are counted
// together.
const views = builder.stream('page-views', json).mapValues(({ article }) => `read ${article}`, Serdes.string)
const searches = builder.stream('searches', json).mapValues(({ words }) => `searched for ${words}`, Serdes.string)
views
  .merge(searches)
  .merge(comments.mapValues(({ article }) => `commented on ${article}`, Serdes.string))
  .groupBy((_visitor, activity) => activity, { key: Serdes.string })
  .count({ as: 'counts' })
  .toStream()
  .to('activity-counts', { key: Serdes.string, value: Serdes.long })

comments
  .groupBy((_visitor, { article }) => article, { key: Serdes.string })
  .aggregate(() => [], (_article, { text }, latest) => [...latest, text].slice(-10), { as: 'latest', value: json.value })
  .toStream()
  .to('latest-comments')

await runTopology(builder.build(), 'activity')
