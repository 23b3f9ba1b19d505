// Words for each alert and each advice. The bridge publishes the topic `notifications` to the drivers' phones.
import { StreamsBuilder } from 'samsa/streams'
import { JSON_RECORDS, run } from '../shared/kafka.js'
import { log } from '../shared/log.js'

const TEXTS = {
  speeding: ({ speed, speedLimit }) => `You drive ${speed} km/h where ${speedLimit} are allowed.`,
  'harsh braking': () => 'That was a hard brake. Keep more distance.',
  'sudden acceleration': () => 'Easy on the pedal.',
  'left the area': () => 'You have left the area of your contract.',
  'change oil': () => 'The oil is worn out. Have it changed.',
  'check oil': () => 'The oil is low. Top it up.',
  'check tyres': () => 'A tyre has too little air.',
  'top up coolant': () => 'The coolant is low. Top it up while the engine is cold.',
}

const builder = new StreamsBuilder()
builder
  .stream(['alerts', 'advice'], JSON_RECORDS)
  .mapValues((event) => ({ time: event.time, kind: event.kind, text: TEXTS[event.kind](event) }))
  .peek((car, { kind, text }) => log.info(`${car}, ${kind}: ${text}`))
  .to('notifications', JSON_RECORDS)

await run(builder)
