// Turns each alert and each piece of advice into a text. An MQTT route publishes the topic
// `notifications` to the drivers' phones.
import { StreamsBuilder, type Topology } from 'samsa/streams'
import { type Advice, checkAdvice } from './health.ts'
import { jsonRecords } from './kafka.ts'
import { log } from './log.ts'
import { type Alert, checkAlert } from './rules.ts'

type Event = Alert | Advice

export interface Notification {
  time: number
  kind: Event['kind']
  text: string
}

export const TEXTS: Record<Exclude<Event['kind'], 'speeding'>, string> = {
  'harsh braking': 'You braked hard. Keep a greater distance.',
  'sudden acceleration': 'You accelerated sharply. Go easy on the pedal.',
  'left the area': 'You have left your permitted area.',
  'change oil': 'The oil is worn out. Have it changed.',
  'check oil': 'The oil is low. Top it up.',
  'check tyres': 'The pressure in one tyre is low.',
  'top up coolant': 'The coolant is low. Top it up while the engine is cold.',
}

export function buildNotifier(): Topology {
  const builder = new StreamsBuilder()
  builder
    .stream('alerts', jsonRecords<Event>(checkAlert))
    .merge(builder.stream('advice', jsonRecords<Event>(checkAdvice)))
    .mapValues((event) => ({ time: event.time, kind: event.kind, text: textOf(event) }))
    .peek((car, { kind, text }) => log.info(`${car}, ${kind}: ${text}`))
    .to('notifications', jsonRecords<Notification>())
  return builder.build()
}

function textOf(event: Event): string {
  if (event.kind !== 'speeding') return TEXTS[event.kind]
  return `You are driving at ${event.speed} km/h. Your limit is ${event.speedLimit} km/h.`
}
