// Service 1: accepts reviews over HTTP.
import { serveJson } from '../../../lib/json-api.ts'
import { connectProducer, createServiceClient, handleExit } from '../../../lib/service.ts'
import { createApi } from '../api.ts'
import { reviewSerde, TOPICS } from '../review.ts'

handleExit()
const producer = await connectProducer(createServiceClient('api'))
const api = createApi(producer, await reviewSerde(TOPICS.reviews))
await serveJson(Number(process.env['API_PORT'] ?? 8081), api)
console.log('The API is running')
