// The REST API. It responds after Kafka has acknowledged the review.
import { randomUUID } from 'node:crypto'
import type { Producer } from 'kafkajs'
import type { Serde } from 'samsa/streams'
import { checked, HttpError, type JsonHandler, readBody } from '../../lib/json-api.ts'
import { checkReview, type Review, TOPICS } from './review.ts'

export function createApi(producer: Producer, avro: Serde<Review>): JsonHandler {
  return async (request) => {
    if (request.method !== 'POST' || request.url !== '/reviews') {
      throw new HttpError(404, 'unknown route; expected POST /reviews')
    }
    const defaults = { id: randomUUID(), writtenAt: Date.now(), text: '' }
    const review = checked(checkReview, { ...defaults, ...(await readBody(request)) })
    const messages = [{ key: review.course, value: Buffer.from(avro.serialize(review)) }]
    const [stored] = await producer.send({ topic: TOPICS.reviews, messages })
    return [
      201,
      { id: review.id, partition: stored!.partition, offset: Number(stored!.baseOffset) },
    ]
  }
}
