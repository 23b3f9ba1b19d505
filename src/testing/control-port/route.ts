// Describes a route of the control port, and has the JSON schemas that several routes share.
import type { TestKafka } from '../kafka.ts'
import type { Clusters } from './clusters.ts'

export interface ControlRequest {
  /** The path parameters, such as {topic}, {group} and {id}. */
  readonly path: Readonly<Record<string, string>>
  readonly query: URLSearchParams
  /** The parsed JSON body, or undefined if the request has none. */
  readonly body: unknown
  /** The body as it was sent, in which no number is rounded. */
  readonly bodyText: string
  /** Aborted when the client disconnects. */
  readonly signal: AbortSignal
  readonly clusters: Clusters
  /** The URL of this port, as the client addressed it. */
  readonly origin: string
}

type Batches = Iterable<readonly unknown[]> | AsyncIterable<readonly unknown[]>

/** A response that streams each value as one line of JSON. The values of a batch share writes. */
export class Lines {
  readonly batches: Batches

  constructor(batches: Batches) {
    this.batches = batches
  }
}

type Schema = Readonly<Record<string, unknown>>

export interface Route {
  readonly method: 'GET' | 'POST' | 'DELETE'
  readonly path: string
  readonly summary: string
  readonly query?: Readonly<Record<string, Schema>>
  readonly body?: Schema
  /** The schema of the response. A route without one responds with 204. */
  readonly response?: Schema
  readonly isLines?: true
  readonly run: (kafka: TestKafka, request: ControlRequest) => unknown
}

export const text = { type: 'string' }
export const texts = { type: 'object', additionalProperties: text }
export const count = { type: 'integer', minimum: 0 }
export const duration = {
  oneOf: [text, count],
  description:
    "A duration: a number of milliseconds, or a string such as '500ms', '30s', '10m', '2h' or '7d'",
}
export const timeoutMs = {
  ...count,
  description: 'Wait at most this many milliseconds (default: 4000)',
}
export const scope = {
  ...text,
  description:
    'The scope with which the effect ends (default: that of the running set-up, or else the ' +
    'outermost one). See POST /scopes',
}
export const object = (
  properties: Readonly<Record<string, Schema>>,
  required: readonly string[] = [],
) => ({
  type: 'object',
  properties,
  ...(required.length === 0 ? {} : { required }),
})
export const topicDeclarations = {
  type: 'object',
  additionalProperties: { oneOf: [count, object({ partitions: count, config: texts })] },
  description:
    'A map from each topic name to a partition count, or to an object with partitions and config',
}
