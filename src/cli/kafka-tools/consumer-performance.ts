// Implements kafka-consumer-perf-test, which reads a given number of records and reports the
// throughput. It joins a group only for --group or --include.
import { Codecs } from '../../../protocol/records/index.ts'
import { consume, type ConsumedRecord } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { CONSUMER_TUNING, Tuning } from './client-tuning.ts'
import { ConsumerReport } from './consumer-report.ts'
import { CONSUMER_PROPERTIES, consumerSettings, readInGroup } from './group-reading.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions } from './options.ts'
import { clientProperties, rejectCombination, serversOf, withToolClient } from './tool-client.ts'
import { includeList } from './topics.ts'

export const consumerPerformanceTool = {
  name: 'kafka-consumer-perf-test',
  summary: 'Read records and report the consumer throughput',
  options: {
    'bootstrap-server': ['value', 'Connect to the broker at HOST:PORT (required)'],
    'broker-list': ['value', 'Deprecated name for --bootstrap-server'],
    topic: ['value', 'Read this topic (this or --include is required)'],
    include: ['value', 'Read all topics that match this regular expression, in a consumer group'],
    'num-records': ['value', 'Read this many records (required)'],
    messages: ['value', 'Deprecated name for --num-records'],
    group: [
      'value',
      'Join this consumer group, resume from its offsets and commit new ones (default: no group)',
    ],
    'from-latest': ['flag', 'Start at the latest offset instead of the earliest'],
    timeout: ['value', 'Exit if no record arrives for this many milliseconds (default: 10000)'],
    'command-property': [
      'value',
      'Set a consumer property as NAME=VALUE, such as client.id, isolation.level or ' +
        'group.protocol',
    ],
    'hide-header': ['flag', 'Print the results without the header line'],
    'fetch-size': ['value', 'Fetch at most this many bytes per partition and request'],
    'show-detailed-stats': ['flag', 'Print a row for each reporting interval'],
    'reporting-interval': ['value', 'Set that interval in milliseconds (default: 5000)'],
    'date-format': [
      'value',
      'Format times, in UTC, with the fields of the default: yyyy-MM-dd HH:mm:ss:SSS',
    ],
  },
  aliases: {
    'broker-list': 'bootstrap-server',
    'consumer.config': 'command-config',
    messages: 'num-records',
  },
  properties: [...CONSUMER_PROPERTIES, ...CONSUMER_TUNING],
  withoutEffect: { 'print-metrics': 'flag', 'socket-buffer-size': 'value', threads: 'value' },
} as const satisfies ToolDeclaration

/** The properties that have an effect only in a consumer group. */
const GROUP_PROPERTY = /^(allow|enable|group|heartbeat|partition|session)\./

export async function consumerPerformance(
  context: CommandContext,
  options: ToolOptions,
): Promise<number> {
  const servers = serversOf(options, 'Missing required argument "[bootstrap-server]"')
  rejectCombination(options, 'topic', ['include'])
  const topics = topicsOf(options)
  if (topics === undefined) throw new ToolFailure('Missing required argument "[topic]"')
  const wanted = options.number('num-records')
  if (wanted === undefined) throw new ToolFailure('Missing required argument "[num-records]"')
  const timeoutMs = options.number('timeout') ?? 10_000
  const properties = clientProperties(context, options, 'consumer')
  const from = options.has('from-latest') ? 'latest' : 'earliest'
  const settings = consumerSettings(context, new Map([...properties, ['auto.offset.reset', from]]))
  const fetchSize = options.last('fetch-size')
  if (fetchSize !== undefined) properties.set('max.partition.fetch.bytes', fetchSize)
  const tuning = new Tuning(properties, options)
  const tuned = {
    ...settings,
    consumer: tuning.consumer(),
    member: tuning.member(settings.protocol),
  }
  const group = options.one('group')
  const clientId = properties.get('client.id') ?? 'perf-consumer-client'
  return withToolClient(context, { servers, clientId, timeoutMs }, async (client) => {
    const { clock } = client
    const end = new AbortController()
    const report = new ConsumerReport(context, options)
    const { total } = report
    const watch = (): void => {
      if (end.signal.aborted) return
      if (clock.monotonic() - total.at < timeoutMs) clock.at(total.at + timeoutMs, watch)
      else end.abort()
    }
    watch()
    const take = (records: readonly ConsumedRecord[]): Promise<number> => {
      const taken = records.slice(0, wanted - total.count)
      report.add(taken)
      if (total.count === wanted) end.abort()
      return Promise.resolve(taken.length)
    }
    const { signal } = end
    if (group === undefined && typeof topics === 'string') {
      for (const key of consumerPerformanceTool.properties) {
        if (properties.has(key) && GROUP_PROPERTY.test(key))
          options.warn(`${key} has no effect without --group.`)
      }
      const reading = { from, follow: true, signal, codecs: new Codecs() } as const
      const how = { ...reading, committed: settings.onlyCommitted, fetching: tuned.consumer }
      for await (const records of consume(client, topics, how)) await take(records)
    } else {
      const groupId = group ?? `perf-consumer-${Math.floor(context.random.float() * 100_000)}`
      await readInGroup(context, client, tuned, { groupId, topics, signal, take })
    }
    if (total.count < wanted) {
      context.out(
        `WARNING: Exiting before consuming the expected number of records: timeout (${timeoutMs} ms) ` +
          'exceeded. You can use the --timeout option to increase the timeout.\n',
      )
    }
    report.print()
    return 0
  })
}

function topicsOf(options: ToolOptions) {
  const pattern = options.one('include')
  if (pattern === undefined) return options.one('topic')
  const matches = includeList(pattern)
  return (name: string, isInternal: boolean) => !isInternal && matches(name)
}
