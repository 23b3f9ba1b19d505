// The control port's routes for additional clusters.
import { fixtureOf } from '../fixture/fixture.ts'
import type { TestKafka } from '../kafka.ts'
import { EMBEDDED_FIELDS, splitEmbeddedFields } from './embedded-layout.ts'
import { fields, textIn } from './request-fields.ts'
import { count, object, type Route, text, topicDeclarations } from './route.ts'
import { addressesOf, mqttUrl, schemaRegistryUrl, usedTopicsOf } from './status-routes.ts'

const USE_FIRST =
  'Every option except the topics starts a second broker. Pass these options to `samsa run` ' +
  "instead, or pass the fixture's bootstrap servers to the application."

const RUN_IN_PROJECT =
  'The test has a second broker, because `samsa run` has not read its samsa.yaml. Start ' +
  "that command in the test's project, or pass the fixture's bootstrap servers to the application."

const cluster = object({
  name: text,
  bootstrapServers: text,
  controlUrl: text,
  schemaRegistryUrl,
  mqttUrl,
})

const project = {
  oneOf: [text, { type: 'boolean' }],
  description:
    "The folder of a samsa.yaml on the broker's machine, or false for none. Default: the " +
    "first cluster's project",
}

export const clusterRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/project',
    summary:
      'Get the options of POST /clusters that give a test the nearest project. Without any, the ' +
      'first cluster suits the test',
    query: { folder: { ...text, description: "The absolute path of the test's folder" } },
    response: object({ project }),
    run: (_, { clusters, query }) => ({
      project: clusters.projectOptionFor(textIn(query.get('folder') ?? undefined, 'folder')),
    }),
  },
  {
    method: 'POST',
    path: '/clusters',
    summary: 'Start an additional cluster, or return the running cluster of this name',
    body: object(
      {
        name: text,
        topics: topicDeclarations,
        project,
        seed: { ...text, description: "The path of a seed folder on the broker's machine" },
        brokers: count,
        config: { type: 'object', additionalProperties: text },
        users: {
          type: 'object',
          additionalProperties: text,
          description: 'The SASL users, as a map of names to passwords',
        },
        tls: { type: 'boolean' },
        schemaRegistry: { type: 'boolean' },
        port: { ...count, description: 'The port of the first broker. Default: a free port' },
        schemaRegistryPort: count,
        mqtt: { type: 'boolean' },
        mqttRoutes: { type: 'array', items: text },
        mqttPort: count,
        replacesFirst: {
          type: 'boolean',
          description:
            'The test watches this cluster instead of the first. Its reads fail if its ' +
            'application evidently uses the first',
        },
        ...EMBEDDED_FIELDS,
      },
      ['name'],
    ),
    response: {
      ...cluster,
      properties: { ...cluster.properties, ignoredConfig: { type: 'array', items: text } },
    },
    run: async (first, { body, clusters, origin }) => {
      const known = ['topics', 'seed', 'brokers', 'config', 'users', 'tls', 'schemaRegistry']
      known.push('port', 'schemaRegistryPort', ...Object.keys(EMBEDDED_FIELDS))
      known.push('project', 'mqtt', 'mqttRoutes', 'mqttPort')
      const { name, replacesFirst, ...given } = fields(body, ['name', 'replacesFirst', ...known])
      const { options, layout, ignoredConfig } = splitEmbeddedFields(given)
      const { kafka } = await clusters.start(textIn(name, 'name'), options, layout)
      if (replacesFirst === true) {
        const usedTopics = async (sinceMs: number) => usedTopicsOf(first, sinceMs)
        const advice = typeof options.project === 'string' ? RUN_IN_PROJECT : USE_FIRST
        fixtureOf(kafka).cluster.running().instruments.runBroker = { usedTopics, advice }
      }
      const ignored = ignoredConfig.length > 0 && { ignoredConfig }
      return { ...clusterJson(origin, textIn(name, 'name'), kafka), ...ignored }
    },
  },
  {
    method: 'GET',
    path: '/clusters',
    summary: 'List the additional clusters',
    response: { type: 'array', items: cluster },
    run: async (_, { clusters, origin }) =>
      (await clusters.list()).map(({ name, kafka }) => clusterJson(origin, name, kafka)),
  },
  {
    method: 'DELETE',
    path: '/clusters/{cluster}',
    summary: 'Stop an additional cluster',
    run: (_, { path, clusters }) => clusters.stop(path['cluster']!),
  },
]

function clusterJson(
  origin: string,
  name: string,
  kafka: TestKafka,
): Readonly<Record<string, string>> {
  return { name, ...addressesOf(kafka), controlUrl: `${origin}/clusters/${name}` }
}
