// Declares the MQTT routing options of `samsa mqtt` and `samsa start`. They are parsed in
// routes.ts, so that a broker without MQTT does not load the parser.

export const DEFAULT_DEAD_LETTER_TOPIC = 'mqtt-dead-letters'

export const ROUTE_OPTIONS = {
  route: {
    type: 'string',
    short: 'r',
    multiple: true,
    value: 'ROUTE',
    doc: "Into Kafka: FILTER => TOPIC [key=KEY] [value=$.FIELD] [empty=null] [continue]. To devices: MQTT-TOPIC <= TOPIC [retain]. '# => mqtt' without any.",
  },
  routes: { type: 'string', value: 'FILE', doc: 'A file of routes, one a line.' },
  'dead-letter-topic': {
    type: 'string',
    value: 'TOPIC',
    doc: `Takes what no route can read; ${DEFAULT_DEAD_LETTER_TOPIC} without it.`,
  },
} as const
