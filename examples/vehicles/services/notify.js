// Turns each alert and each piece of advice into a notification text. The MQTT bridge publishes the `notifications`
// topic to the drivers' phones.
import { StreamsBuilder } from 'samsa/streams'
import { JSON_RECORDS, run } from '../shared/kafka.js'
import { log } from '../shared/log.js'

const TEXTS = {
  speeding: ({ speed, speedLimit }) => `You are driving at ${speed} km/h. Your limit is ${speedLimit} km/h.`,
  'harsh braking': () => 'You braked hard. Keep a greater distance.',
  'sudden acceleration': () => 'You accelerated sharply. Go easy on the pedal.',
  'left the area': () => 'You have left your permitted area.',
  'change oil': () => 'The oil is worn out. Have it changed.',
  'check oil': () => 'The oil is low. Top it up.',
  'check tyres': () => 'The pressure in one tyre is low.',
  'top up coolant': () => 'The coolant is low. Top it up while the engine is cold.',
}

const builder = new StreamsBuilder()
builder
  .stream(['alerts', 'advice'], JSON_RECORDS)
  .mapValues((event) => ({ time: event.time, kind: event.kind, text: TEXTS[event.kind](event) }))
  .peek((car, { kind, text }) => log.info(`${car}, ${kind}: ${text}`))
  .to('notifications', JSON_RECORDS)

await run(builder)
