// Implements kafka-consumer-perf-test, which reads a given number of records and reports the
// throughput. It joins a group only if one is given.
import { isoTime } from '../../../base/clock.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { consume, type ConsumedRecord } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { CONSUMER_PROPERTIES, consumerSettings, readInGroup } from './group-reading.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions } from './options.ts'
import { clientProperties, serversOf, withToolClient } from './tool-client.ts'

export const consumerPerformanceTool = {
  name: 'kafka-consumer-perf-test',
  summary: 'Read records and report the consumer throughput',
  options: {
    'bootstrap-server': ['value', 'Connect to the broker at HOST:PORT (required)'],
    'broker-list': ['value', 'Deprecated name for --bootstrap-server'],
    topic: ['value', 'Read this topic (required)'],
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
  },
  aliases: {
    'broker-list': 'bootstrap-server',
    'consumer.config': 'command-config',
    messages: 'num-records',
  },
  properties: CONSUMER_PROPERTIES,
  withoutEffect: {
    'date-format': 'value',
    'fetch-size': 'value',
    'print-metrics': 'flag',
    'reporting-interval': 'value',
    'show-detailed-stats': 'flag',
    'socket-buffer-size': 'value',
    threads: 'value',
  },
} as const satisfies ToolDeclaration

const HEADER =
  'start.time, end.time, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, ' +
  'rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec\n'

export async function consumerPerformance(
  context: CommandContext,
  options: ToolOptions,
): Promise<number> {
  const servers = serversOf(options, 'Missing required argument "[bootstrap-server]"')
  const topic = options.one('topic')
  if (topic === undefined) throw new ToolFailure('Missing required argument "[topic]"')
  const wanted = options.number('num-records')
  if (wanted === undefined) throw new ToolFailure('Missing required argument "[num-records]"')
  const timeoutMs = options.number('timeout') ?? 10_000
  const properties = clientProperties(context, options, 'consumer')
  const from = options.has('from-latest') ? 'latest' : 'earliest'
  const settings = consumerSettings(context, new Map([...properties, ['auto.offset.reset', from]]))
  const groupId = options.one('group')
  const clientId = properties.get('client.id') ?? 'perf-consumer-client'
  return withToolClient(context, { servers, clientId, timeoutMs }, async (client) => {
    const { clock } = client
    const end = new AbortController()
    const [start, startTime] = [clock.monotonic(), clock.now()]
    let [count, bytes, lastAt] = [0, 0, start]
    const watch = (): void => {
      if (end.signal.aborted) return
      if (clock.monotonic() - lastAt < timeoutMs) clock.at(lastAt + timeoutMs, watch)
      else end.abort()
    }
    watch()
    const take = (records: readonly ConsumedRecord[]): Promise<number> => {
      const taken = records.slice(0, wanted - count)
      for (const { key, value } of taken) bytes += (key?.length ?? 0) + (value?.length ?? 0)
      count += taken.length
      lastAt = clock.monotonic()
      if (count === wanted) end.abort()
      return Promise.resolve(taken.length)
    }
    const { signal } = end
    if (groupId === undefined) {
      const committed = settings.onlyCommitted
      const reading = { from, committed, follow: true, signal, codecs: new Codecs() } as const
      for await (const records of consume(client, topic, reading)) await take(records)
    } else await readInGroup(context, client, settings, { groupId, topics: topic, signal, take })
    if (count < wanted) {
      context.out(
        `WARNING: Exiting before consuming the expected number of records: timeout (${timeoutMs} ms) ` +
          'exceeded. You can use the --timeout option to increase the timeout.\n',
      )
    }
    const ms = Math.max(1, Math.round(lastAt - start))
    const megabytes = bytes / 1024 / 1024
    const rates = [(megabytes * 1000) / ms, (count * 1000) / ms].map((rate) => rate.toFixed(4))
    const times = [startTime, startTime + ms].map((time) =>
      isoTime(time).replace('T', ' ').replace('.', ':').slice(0, 23),
    )
    const row = [...times, megabytes.toFixed(4), rates[0], count, rates[1], 0, ms, ...rates]
    context.out(`${options.has('hide-header') ? '' : HEADER}${row.join(', ')}\n`)
    return 0
  })
}
