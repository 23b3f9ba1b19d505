// Reads a topic of reviews that any client may have written. See lib/dead-letters.ts.
import { type KStream, type Serde, Serdes, type StreamsBuilder } from 'samsa/streams'
import { required } from '../../lib/dead-letters.ts'
import type { Review } from './review.ts'

/**
 * One task must see all reviews of a course. A record may have another key or none, and kcat puts
 * even the right key into another partition than kafkajs does, so this repartitions all of them.
 */
export function reviewsByCourse(
  builder: StreamsBuilder,
  topic: string,
  value: Serde<Review>,
): KStream<string, Review> {
  return builder
    .stream(topic, { key: Serdes.bytes, value })
    .selectKey((_key, review) => required(review).course)
    .repartition({ name: 'by-course', key: Serdes.string, value })
}
