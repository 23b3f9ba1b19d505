// Service 1: takes reviews over HTTP and answers when Kafka has them.
//   curl localhost:8081/reviews -d '{"course":"kafka","account":"ann","stars":5,"text":"Clear."}'
import { randomUUID } from 'node:crypto'
import { createServer } from 'node:http'
import kafkajs from 'kafkajs'
import { checkReview, reviewsOf, TOPICS } from './review.js'

const brokers = [process.env.KAFKA ?? 'localhost:9092']
const kafka = new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING })
const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner })
await producer.connect()
const avro = await reviewsOf(TOPICS.reviews)

const server = createServer(async (request, response) => {
  const answer = (status, value) => {
    response.writeHead(status, { 'content-type': 'application/json' })
    response.end(JSON.stringify(value))
  }
  if (request.method !== 'POST' || request.url !== '/reviews') {
    return answer(404, { error: 'POST /reviews' })
  }
  let review
  try {
    let text = ''
    for await (const chunk of request.setEncoding('utf8')) {
      text += chunk
      if (text.length > 10_000) throw new RangeError('a review has up to 10,000 letters')
    }
    review = checkReview({ id: randomUUID(), writtenAt: Date.now(), text: '', ...JSON.parse(text) })
  } catch (error) {
    return answer(400, { error: error.message })
  }
  try {
    const messages = [{ key: review.course, value: avro.serialize(review) }]
    const [{ partition, baseOffset }] = await producer.send({ topic: TOPICS.reviews, messages })
    answer(201, { id: review.id, partition, offset: Number(baseOffset) })
  } catch (error) {
    answer(503, { error: `not stored, try again: ${error.message}` })
  }
})
server.listen(Number(process.env.API_PORT ?? 8081), 'localhost', () => console.log('the API runs'))
