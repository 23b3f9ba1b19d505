// The control port's routes for the addresses and the state of a broker.
import { rejectOwnData } from '../brokers/own-data.ts'
import { topicsUsedSince } from '../brokers/run-broker.ts'
import { fixtureOf } from '../fixture/fixture.ts'
import type { TestKafka } from '../kafka.ts'
import { count, object, type Route, text } from './route.ts'

export const schemaRegistryUrl = {
  ...text,
  description: 'The URL of the schema registry, present only if one is running',
}
export const mqttUrl = {
  ...text,
  description: 'The URL of the MQTT port, present only if one is open',
}

export const statusRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/status',
    summary: "Get the bootstrap servers and the broker's current time",
    query: {
      topics: { enum: ['true'], description: 'Also list the topics, without internal ones' },
      usedSince: {
        ...count,
        description: 'Also list the topics that clients have used since this time, in milliseconds',
      },
    },
    response: object({
      bootstrapServers: text,
      schemaRegistryUrl,
      mqttUrl,
      now: count,
      topics: { type: 'array', items: text },
      usedTopics: { type: 'array', items: text },
    }),
    run: (kafka, { query }) => ({
      ...addressesOf(kafka),
      now: kafka.clock.now(),
      ...(query.get('topics') === 'true' && { topics: fixtureOf(kafka).topicNames() }),
      ...(query.has('usedSince') && {
        usedTopics: usedTopicsOf(kafka, Number(query.get('usedSince'))),
      }),
    }),
  },
  {
    method: 'POST',
    path: '/attach',
    summary:
      'Check that a fixture may reset this broker. It may not if the data directory has records ' +
      'beyond the seed, unless the broker has had a reset since it started',
    run: (kafka) => {
      const { cluster } = fixtureOf(kafka)
      return rejectOwnData(cluster.running(), cluster.client())
    },
  },
  {
    method: 'GET',
    path: '/client-settings',
    summary: 'Get connection and authentication settings for client libraries',
    query: {
      user: { ...text, description: 'The user to authenticate as (default: the first user)' },
      mechanism: { enum: ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] },
    },
    response: object({
      kafkajs: { type: 'object' },
      librdkafka: { type: 'object', additionalProperties: text },
      java: { type: 'object', additionalProperties: text },
    }),
    run: (kafka, { query }) => kafka.clientSettings(Object.fromEntries(query)),
  },
]

export function usedTopicsOf(kafka: TestKafka, sinceMs: number): string[] {
  return topicsUsedSince(fixtureOf(kafka).cluster.running().instruments.traffic, sinceMs)
}

export function addressesOf(kafka: TestKafka): Readonly<Record<string, string>> {
  const registry = kafka.hasSchemaRegistry && { schemaRegistryUrl: kafka.schemaRegistryUrl }
  const mqtt = kafka.hasMqtt && { mqttUrl: kafka.mqttUrl }
  return { bootstrapServers: kafka.bootstrapServers, ...registry, ...mqtt }
}
