// The options of `samsa start`, which are also the keys of samsa.yaml. Other commands share some.
import { DEFAULT_DEAD_LETTER_TOPIC } from '../addons/mqtt/own-topics.ts'
import type { OptionValues, StartOption } from './option-declaration.ts'

export const CONFIGURATION_OPTIONS = {
  port: {
    type: 'string',
    holds: 'port',
    inTests: 'none',
    short: 'p',
    value: 'N',
    doc: 'Listen for clients on port N, or on a free port if N is 0 (default: 9092)',
  },
  'data-dir': {
    type: 'string',
    holds: 'path',
    inTests: 'none',
    short: 'd',
    value: 'DIR',
    doc: 'Store topics and metadata in DIR (default: ./samsa-data)',
  },
  set: {
    type: 'string',
    holds: 'settings',
    inTests: 'all',
    short: 's',
    multiple: true,
    value: 'KEY=VALUE',
    doc: 'Set a configuration key, overriding the file and the environment (repeatable)',
  },
  override: {
    type: 'string',
    holds: 'settings',
    inTests: 'all',
    multiple: true,
    value: 'KEY=VALUE',
    doc: 'Like --set, but an unknown key causes a warning instead of an error (repeatable)',
  },
  'strict-config': {
    type: 'boolean',
    inTests: 'none',
    doc: 'Fail if the properties file contains an unknown key',
  },
} as const

export const LIKE_OPTION = {
  type: 'string',
  holds: 'text',
  inTests: 'all',
  value: 'RELEASE',
  brief: 'Offer only the APIs of a Kafka release, such as 3.9',
  doc:
    'Limit clients to the API versions and features of the given Apache Kafka release, such ' +
    'as 3.9 (default: no limit)',
} as const

export const ROUTE_OPTIONS = {
  route: {
    type: 'string',
    holds: 'text',
    inTests: 'run',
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
  routes: {
    type: 'string',
    holds: 'path',
    inTests: 'run',
    value: 'FILE',
    doc: 'Read MQTT routes from FILE, one per line',
  },
  'dead-letter-topic': {
    type: 'string',
    holds: 'text',
    inTests: 'run',
    value: 'TOPIC',
    brief: `Store unconvertible MQTT messages in TOPIC (default: ${DEFAULT_DEAD_LETTER_TOPIC})`,
    doc:
      'Use this Kafka topic for MQTT messages that a route cannot convert to records (default: ' +
      `${DEFAULT_DEAD_LETTER_TOPIC})`,
  },
} as const

export const CONSOLE_OPTIONS = {
  'console-port': {
    type: 'string',
    holds: 'port',
    inTests: 'none',
    value: 'N',
    brief: 'Serve the web console on port N (default: 8092)',
    doc: 'Serve the web console on port N (default: 8092, or the next free port)',
  },
  'no-console': { type: 'boolean', inTests: 'none', doc: 'Disable the web console' },
} as const

export const START_OPTIONS = {
  ...CONFIGURATION_OPTIONS,
  memory: {
    type: 'boolean',
    inTests: 'none',
    doc: 'Keep all data in memory and discard it on exit',
  },
  detach: {
    type: 'boolean',
    inTests: 'none',
    brief: 'Run in the background; return when the broker is ready',
    doc:
      "Run in the background, and return when the broker is ready. See 'samsa status', " +
      "'samsa logs' and 'samsa stop'",
    notInFile: "To run in the background, use 'samsa start --detach'.",
  },
  like: LIKE_OPTION,
  topic: {
    type: 'string',
    holds: 'text',
    inTests: 'none',
    short: 't',
    multiple: true,
    value: 'NAME[:PARTITIONS]',
    brief: 'Create a missing topic (repeatable, default: 1 partition)',
    doc: 'Create this topic if it does not exist, with 1 partition by default (repeatable)',
    notInFile: 'Declare topics in seed.yaml, and name its folder with the key seed.',
  },
  seed: {
    type: 'string',
    holds: 'path',
    inTests: 'all',
    value: 'DIR',
    brief: 'Load topics, records and more from a seed folder',
    doc: 'Load topics, records, schemas, users, ACLs and group offsets from a seed folder',
  },
  secure: {
    type: 'boolean',
    inTests: 'none',
    brief: 'Accept other machines too, with TLS and a password',
    doc: 'Add a listener on all interfaces that requires TLS and a password, and print the client settings for it',
    notInFile: "Its listener accepts other machines, so use 'samsa start --secure'.",
  },
  'mqtt-port': {
    type: 'string',
    holds: 'port',
    inTests: 'run',
    value: 'N',
    brief: 'Store the messages of MQTT clients on port N as records',
    heading: 'MQTT',
    doc: 'Accept MQTT clients on port N and store their messages as records',
  },
  'mqtt-host': {
    type: 'string',
    holds: 'host',
    inTests: 'none',
    value: 'HOST',
    brief:
      "Open only the MQTT port on HOST, or on all IPv4 addresses with 0.0.0.0 (default: the Kafka listener's)",
    doc:
      'Open only the MQTT port on this address of the machine, or on all IPv4 addresses with ' +
      "0.0.0.0 (default: the Kafka listener's address)",
  },
  'mqtt-origin': {
    type: 'string',
    holds: 'url',
    inTests: 'none',
    multiple: true,
    value: 'URL',
    brief: 'Allow WebSockets from this origin (repeatable)',
    doc:
      'Allow web pages from this origin, such as https://example.com, to open WebSockets to ' +
      'the MQTT port (repeatable). Pages from localhost are always allowed',
  },
  ...ROUTE_OPTIONS,
  'schema-registry-port': {
    type: 'string',
    holds: 'port',
    inTests: 'run',
    value: 'N',
    heading: 'Other services',
    doc: 'Serve a schema registry on port N, usually 8081',
  },
  'rest-port': {
    type: 'string',
    holds: 'port',
    inTests: 'run',
    value: 'N',
    doc: 'Serve a REST proxy on port N, usually 8082',
  },
  'rest-protobuf-json': {
    type: 'string',
    holds: 'text',
    inTests: 'run',
    value: 'FORM',
    brief: "Set the REST proxy's Protobuf form (only: standard)",
    doc:
      'Return Protobuf records from the REST proxy in the standard JSON form, with camelCase ' +
      'names and 64-bit integers as strings. FORM must be standard (default: standard)',
  },
  'control-port': {
    type: 'string',
    holds: 'port',
    inTests: 'run',
    value: 'N',
    brief: 'Serve the control API (resets and faults) on port N',
    doc:
      'Serve the HTTP control API on port N, so that tests can reset the broker and inject ' +
      'faults',
  },
  ...CONSOLE_OPTIONS,
  'log-level': {
    type: 'string',
    holds: 'text',
    inTests: 'none',
    value: 'LEVEL',
    brief: 'Log at debug, info (default), warn or error',
    heading: 'Logging and compatibility',
    doc: 'Log at this level: debug, info, warn or error (default: info)',
  },
  'log-format': {
    type: 'string',
    holds: 'text',
    inTests: 'none',
    value: 'FORMAT',
    doc: 'Set the log format: text or json (default: text)',
  },
} as const satisfies Readonly<Record<string, StartOption>>

export type StartOptionName = keyof typeof START_OPTIONS
export type StartOptions = OptionValues<typeof START_OPTIONS>

/** The options that choose a port. */
export const PORT_OPTIONS = Object.entries<StartOption>(START_OPTIONS).flatMap(
  ([name, { holds }]) => (holds === 'port' ? [name as PortOption] : []),
)
export type PortOption = Extract<StartOptionName, `${string}port`>
