// The control port's routes that create and declare topics.
import { fixtureOf } from '../fixture/fixture.ts'
import type { TopicDeclarations } from '../reset/declared-topics.ts'
import { fields, textIn } from './request-fields.ts'
import { count, object, type Route, scope, text, topicDeclarations } from './route.ts'

const keepRecords = {
  type: 'boolean',
  description: 'Make each reset restore the records that POST /declared-topics/current found',
}

export const topicRoutes: readonly Route[] = [
  {
    method: 'POST',
    path: '/topics',
    summary: 'Create a topic',
    body: object(
      { name: text, partitions: count, config: { type: 'object', additionalProperties: text } },
      ['name'],
    ),
    run: (kafka, { body }) => {
      const { name, ...topic } = fields(body, ['name', 'partitions', 'config'])
      return kafka.createTopic(textIn(name, 'name'), topic)
    },
  },
  {
    method: 'POST',
    path: '/declared-topics',
    summary:
      'Declare the topics that a reset empties instead of deleting, and create any that are ' +
      'missing. Each call replaces the previous list',
    body: object({ topics: topicDeclarations, keepRecords }, ['topics']),
    run: (kafka, { body }) => {
      const { topics, ...options } = fields(body, ['topics', 'keepRecords'])
      return kafka.declareTopics((topics ?? null) as TopicDeclarations, options)
    },
  },
  {
    method: 'POST',
    path: '/declared-topics/current',
    summary:
      'Make a reset empty the topics that exist now instead of deleting them. The response ' +
      'lists these topics',
    query: { scope },
    body: object({ keepRecords }),
    response: object({ topics: topicDeclarations }),
    run: async (kafka, { body, query }) => ({
      topics: await fixtureOf(kafka).declareCurrentTopics(
        fields(body),
        query.get('scope') ?? undefined,
      ),
    }),
  },
]
