// The control port's routes for hazards.
import { usageFailure } from '../../config/start-failure.ts'
import { rejectValue } from '../arguments.ts'
import type { ControlRequest, Route } from '../control-routes.ts'
import type { TestKafka } from '../kafka.ts'
import { type Hazard, HAZARD_KINDS, type HazardRule } from './hazard.ts'

const text = { type: 'string' }
const count = { type: 'integer', minimum: 0 }
const kind = { enum: HAZARD_KINDS }
const position = { topic: text, partition: count, offset: count }

const options = {
  group: { ...text, description: 'Affect only the consumers of this group' },
  topic: { ...text, description: 'Affect only this topic; required for tombstones and duplicates' },
  clientId: { ...text, description: 'Affect only the clients with this client ID' },
  spare: {
    type: 'array',
    items: text,
    description: 'Do not affect the clients with these client IDs (* and ? are wildcards)',
  },
  hide: {
    enum: ['even', 'odd'],
    description:
      "For the skew hazard: which of a consumer's partitions to delay, those at even or at " +
      'odd positions in sorted order (default: even)',
  },
}

const event = {
  type: 'object',
  properties: {
    kind,
    ...position,
    clientId: text,
    group: text,
    outcome: {
      ...text,
      description: 'What has happened to the record so far, such as redelivered or written-twice',
    },
    commitError: {
      ...text,
      description:
        'The error that the consumer got when it committed offsets after the redeliver ' +
        'hazard had removed it from its group',
    },
    isIdempotent: { type: 'boolean' },
    other: {
      type: 'object',
      properties: position,
      description:
        'For the lost-ack hazard: the position of the duplicate record. For the skew ' +
        'hazard: the position of the record that was delivered first',
    },
    message: { ...text, description: 'What happened' },
    advice: {
      ...text,
      description: 'The suggested fix if this hazard event makes the application fail',
    },
  },
}

const skip = {
  type: 'object',
  properties: { reason: text, group: text, clientId: text, topic: text, message: text },
}

const hazard = {
  type: 'object',
  properties: {
    id: count,
    kind,
    options: { type: 'object', properties: options },
    fired: count,
    events: { type: 'array', items: event },
    skipped: { type: 'array', items: skip },
    notTried: { type: ['string', 'null'], description: 'Why the hazard has not fired, or null' },
  },
}

export const hazardRoutes: readonly Route[] = [
  {
    method: 'POST',
    path: '/hazards',
    summary:
      'Turn on a hazard: an event that clients must handle even in a healthy Kafka cluster, ' +
      'such as redelivery',
    body: { type: 'object', properties: { kind, ...options }, required: ['kind'] },
    answer: hazard,
    run: (kafka, { body }) => {
      if (typeof body !== 'object' || body === null || Array.isArray(body)) {
        rejectValue('request body', body, 'a JSON object such as {"kind": "redeliver"}')
      }
      const { kind, ...options } = body as HazardRule
      return kafka.hazards.add(kind, options)
    },
  },
  {
    method: 'GET',
    path: '/hazards',
    summary:
      'List the active hazards, with how often each was triggered and which records it affected',
    answer: { type: 'array', items: hazard },
    run: (kafka) => kafka.hazards.list(),
  },
  {
    method: 'DELETE',
    path: '/hazards',
    summary: 'Remove all hazards',
    run: (kafka) => kafka.hazards.clear(),
  },
  {
    method: 'GET',
    path: '/hazards/{id}',
    summary: 'Get a hazard, with how often it was triggered and which records it affected',
    answer: hazard,
    run: findHazard,
  },
  {
    method: 'DELETE',
    path: '/hazards/{id}',
    summary: 'Remove a hazard',
    run: (kafka, request) => findHazard(kafka, request).remove(),
  },
]

function findHazard(kafka: TestKafka, { path }: ControlRequest): Hazard {
  const found = kafka.hazards.list().find(({ id }) => String(id) === path['id'])
  if (found !== undefined) return found
  throw usageFailure(`Unknown hazard ${path['id']}. GET /hazards lists the active hazards.`)
}
