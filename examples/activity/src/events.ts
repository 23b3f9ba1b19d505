// The events that the site tracks. Each type has its own topic, and the record key is the visitor.
import { type Serde, Serdes } from 'samsa/streams'

export interface Events {
  'page-views': { article: string }
  searches: { words: string }
  comments: { article: string; text: string }
}

export type Topic = keyof Events

/** Resolves when Kafka has stored the event. */
export type Track = <T extends Topic>(topic: T, visitor: string, event: Events[T]) => Promise<void>

export const EVENT_SERDES: { [T in Topic]: Serde<Events[T]> } = {
  'page-views': jsonWith('article'),
  searches: jsonWith('words'),
  comments: jsonWith('article', 'text'),
}

/** Any client can write to a topic, so this serde checks that the given fields are strings. */
function jsonWith<Field extends string>(...fields: Field[]): Serde<Record<Field, string>> {
  return Serdes.json((value) => {
    const event = Object(value) as Record<Field, string>
    const missing = fields.find((field) => typeof event[field] !== 'string')
    if (missing) throw new Error(`Invalid event: expected a string as "${missing}"`)
    return event
  })
}
