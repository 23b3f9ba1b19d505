// Implements kafka-get-offsets, which prints the earliest or latest offset of partitions, or their
// offset at a given time.
import { ownValue } from '../../../base/own-value.ts'
import type { TopicMetadata } from '../../client/index.ts'
import { mapInBatches } from '../../client/admin/topic-batches.ts'
import { TopicRequests } from '../../client/admin/topic-requests.ts'
import type { CommandContext } from '../shared/context.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions, ToolError } from './options.ts'
import { serversOf, withToolClient } from './tool-client.ts'
import { includeList } from './topics.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

export const getOffsetsTool = {
  name: 'kafka-get-offsets',
  summary: 'Print partition offsets as TOPIC:PARTITION:OFFSET',
  options: {
    'bootstrap-server': ['value', 'Connect to the broker at HOST:PORT (required)'],
    'broker-list': ['value', 'Deprecated name for --bootstrap-server'],
    topic: ['value', 'Select the topics that match this regular expression (default: all topics)'],
    partitions: ['value', 'Select these partitions, such as 0,2 (default: all partitions)'],
    'topic-partitions': [
      'value',
      'Select topics and partitions together, such as orders:0,pay:1-3. The end of a range is ' +
        'exclusive',
    ],
    time: [
      'value',
      'Choose the offset: latest, earliest, max-timestamp, or a timestamp in milliseconds ' +
        'for the first offset at or after that time (default: latest)',
    ],
    'exclude-internal-topics': ['flag', 'Exclude internal topics such as __consumer_offsets'],
  },
  aliases: { 'broker-list': 'bootstrap-server' },
} as const satisfies ToolDeclaration

export async function getOffsets(context: CommandContext, options: ToolOptions): Promise<number> {
  const servers = serversOf(options, 'Missing required argument "[bootstrap-server]"')
  if (options.has('topic-partitions') && (options.has('topic') || options.has('partitions'))) {
    throw new ToolFailure('--topic-partitions cannot be used with --topic or --partitions')
  }
  const time = timeOf(options.one('time') ?? 'latest')
  const isWanted = filterOf(options)
  return withToolClient(context, servers, async (client) => {
    const { topics } = await fetchMetadata(client, null)
    const selected = topics
      .filter(({ isInternal }) => !(options.has('exclude-internal-topics') && isInternal))
      .map((topic) => {
        const name = topic.name!
        return { name, wanted: partitionsOf(topic).filter((one) => isWanted(name, one)) }
      })
      .filter(({ wanted }) => wanted.length > 0)
      .sort((one, other) => (one.name < other.name ? -1 : 1))
    if (selected.length === 0) {
      throw new ToolError(
        'Error occurred: Could not match any topic-partitions with the specified filters',
      )
    }
    const requests = new TopicRequests(client)
    const lines = await mapInBatches(
      selected,
      ({ name }) => name,
      async ({ name, wanted }) => {
        const offsets = await requests.partitionOffsets(name, wanted, time)
        return wanted
          .filter((partition) => offsets.get(partition)! >= 0)
          .map((partition) => `${name}:${partition}:${offsets.get(partition)}\n`)
      },
    )
    context.out(lines.flat().join(''))
    return 0
  })
}

/**
 * Returns the partitions sorted as strings (1, 10, 2), which is how Apache Kafka's tool prints
 * them.
 */
function partitionsOf({ partitions }: TopicMetadata): number[] {
  const names = partitions.map(({ partitionIndex }) => String(partitionIndex))
  return names.sort().map(Number)
}

/** The special timestamp values of ListOffsets. */
const SPECIAL_TIMESTAMPS: Readonly<Record<string, number>> = {
  latest: -1,
  earliest: -2,
  'max-timestamp': -3,
  'earliest-local': -4,
  'latest-tiered': -5,
  'earliest-pending-upload': -6,
}

function timeOf(text: string): number {
  const time =
    ownValue(SPECIAL_TIMESTAMPS, text) ?? (/^-?\d{1,16}$/.test(text) ? Number(text) : undefined)
  if (time !== undefined) return time
  const places = Object.entries(SPECIAL_TIMESTAMPS).map(([name, number]) => `${number} or ${name}`)
  throw new ToolError(
    `Error occurred: Malformed time argument ${text}. Please use ${places.join(' / ')}, or a ` +
      'specified long format timestamp',
  )
}

type Filter = (topic: string, partition: number) => boolean

function filterOf(options: ToolOptions): Filter {
  const rules = options.one('topic-partitions')
  if (rules !== undefined) {
    const filters = rules.split(',').map(ruleOf)
    return (topic, partition) => filters.some((filter) => filter(topic, partition))
  }
  const pattern = options.one('topic')
  const matches = pattern === undefined ? () => true : includeList(pattern)
  const partitions = options
    .one('partitions')
    ?.split(',')
    .map((text) => {
      if (/^\s*\d+\s*$/.test(text)) return Number(text)
      throw new ToolFailure(`--partitions expects a list of numbers, found ${text}`)
    })
  return (topic, partition) => matches(topic) && (partitions?.includes(partition) ?? true)
}

/** Parses one --topic-partitions rule: `orders`, `orders:1`, `orders:1-3`, `orders:-3` or `:1`. */
function ruleOf(text: string): Filter {
  const match = /^([^:]*)(?::(?:(\d+)|(\d*)-(\d*))?)?$/.exec(text.trim())
  if (match === null) throw new ToolFailure(`Invalid topic-partitions rule: ${text}`)
  const [, name, only, from, end] = match
  const matches = name === '' ? () => true : includeList(name!)
  const min = Number(only ?? (from || 0))
  const above = only === undefined ? (end ? Number(end) : Infinity) : min + 1
  return (topic, partition) => matches(topic) && partition >= min && partition < above
}
