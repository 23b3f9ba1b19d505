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

/** The texts become a part of keys and results, which must fit into a record. */
const MAX_LENGTH = 1000

export const EVENT_SERDES: { [T in Topic]: Serde<Events[T]> } = {
  'page-views': jsonWith('article'),
  searches: jsonWith('words'),
  comments: jsonWith('article', 'text'),
}

/** Any client can write to a topic, so this serde checks that the given fields are short strings. */
function jsonWith<Field extends string>(...fields: Field[]): Serde<Record<Field, string>> {
  return Serdes.json((value) => {
    const event = Object(value) as Record<Field, string>
    const missing = fields.find(
      (field) => typeof event[field] !== 'string' || event[field].length > MAX_LENGTH,
    )
    if (missing)
      throw new Error(
        `Invalid event: expected a string of at most ${MAX_LENGTH} characters as "${missing}"`,
      )
    return event
  })
}
