// The control port's routes that create and declare topics.
import { checkDeclaration, checkTopics, rejectValue } from '../arguments/arguments.ts'
import { fixtureOf } from '../fixture/fixture.ts'
import { fields, textIn } from './request-fields.ts'
import { count, object, type Route, scope, text, topicDeclarations } from './route.ts'

const keepRecords = {
  type: 'boolean',
  description: 'Make each reset restore the records that POST /declared-topics/current found',
}

const emptied = {
  type: 'array',
  items: text,
  description: "The topics whose present records a test runner's running set-up does not keep",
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
    body: object({ topics: topicDeclarations, keepRecords, emptied }, ['topics']),
    run: (kafka, { body }) => {
      const given = fields(body, ['topics', 'keepRecords', 'emptied'])
      const { topics, emptied: list = [], ...options } = given
      checkDeclaration(options)
      if (!Array.isArray(list)) rejectValue('emptied', list, 'a list of names')
      const names = (list as unknown[]).map((one) => textIn(one, 'topic'))
      return fixtureOf(kafka).declareTopics(checkTopics(topics ?? null), options, names)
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
