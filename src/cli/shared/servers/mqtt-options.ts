// Declares the MQTT routing options of `samsa mqtt` and `samsa start`. They are parsed in
// routes.ts, so that a broker without MQTT does not load the parser.
import { DEFAULT_DEAD_LETTER_TOPIC } from '../../../addons/mqtt/own-topics.ts'

export const ROUTE_OPTIONS = {
  route: {
    type: 'string',
    short: 'r',
    multiple: true,
    value: 'ROUTE',
    brief:
      "Add a route, such as 'sensors/# => readings' (repeatable, default: all to the topic 'mqtt')",
    doc:
      "Add a route (repeatable, default: send all MQTT messages to the Kafka topic 'mqtt'). " +
      "For example, 'sensors/# => readings' sends MQTT messages to the Kafka topic " +
      "'readings', and 'devices/{key} <= commands' sends records of the Kafka topic " +
      "'commands' to MQTT. See docs/add-ons/mqtt.md for route options such as key=KEY",
  },
  routes: { type: 'string', value: 'FILE', doc: 'Read MQTT routes from FILE, one per line' },
  'dead-letter-topic': {
    type: 'string',
    value: 'TOPIC',
    brief: `Store unconvertible MQTT messages in TOPIC (default: ${DEFAULT_DEAD_LETTER_TOPIC})`,
    doc:
      'Use this Kafka topic for MQTT messages that a route cannot convert to records (default: ' +
      `${DEFAULT_DEAD_LETTER_TOPIC})`,
  },
} as const
