// Service 1: accepts reviews over HTTP, and responds after Kafka has acknowledged them.
//   curl localhost:8081/reviews -d '{"course":"kafka","account":"ann","stars":5,"text":"Clear."}'
import { randomUUID } from 'node:crypto'
import { checked, readBody, HttpError, serveJson } from '../lib/http.js'
import { connectProducer } from '../lib/kafka.js'
import { checkReview, reviewSerde, TOPICS } from './review.js'

const producer = await connectProducer()
const avro = await reviewSerde(TOPICS.reviews)

serveJson('the API', process.env.API_PORT ?? 8081, async (request) => {
  if (request.method !== 'POST' || request.url !== '/reviews') throw new HttpError(404, 'unknown route; expected POST /reviews')
  const review = checked(checkReview, { id: randomUUID(), writtenAt: Date.now(), text: '', ...(await readBody(request)) })
  const messages = [{ key: review.course, value: avro.serialize(review) }]
  const [{ partition, baseOffset }] = await producer.send({ topic: TOPICS.reviews, messages })
  return [201, { id: review.id, partition, offset: Number(baseOffset) }]
})
