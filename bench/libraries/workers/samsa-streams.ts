// Runs the stream processing jobs with samsa/streams. StreamsWorker.java has the same topologies.
import {
  JoinWindows,
  KafkaStreams,
  Serdes,
  StreamsBuilder,
  type Topology,
} from '../../../src/addons/streams/index.ts'
import { type Finished, serve } from './serve.ts'
import type { StreamsJob } from './streams-job.ts'

const STRINGS = { key: Serdes.string, value: Serdes.string }

await serve(run)

function run(job: StreamsJob, start: () => void): Promise<Finished> {
  return new Promise((resolve, reject) => {
    let processed = 0
    // The library opens all its tasks before it processes the first record.
    const onRecord = (): void => {
      if (processed === 0) start()
      if (++processed !== job.records) return
      // Closing commits the last batch without waiting for a timer.
      const closing = streams.close()
      resolve({ records: processed, close: () => closing })
    }
    const streams = new KafkaStreams(topologyOf(job, onRecord), {
      applicationId: job.applicationId,
      bootstrapServers: job.bootstrapServers,
      processingGuarantee: job.isExactlyOnce ? 'exactly_once_v2' : 'at_least_once',
      ...(job.isOnDisk && { stateDir: job.stateDir }),
      ...(job.cacheBytes > 0 && { stateStoreCacheMaxBytes: job.cacheBytes }),
      failed: reject,
      warn(message) {
        if (!message.includes('unknown option')) process.stderr.write(`${message}\n`)
        else reject(new Error(`${message}. Build a version of samsa/streams that supports it`))
      },
    })
    streams.start().catch(reject)
  })
}

function topologyOf(job: StreamsJob, onRecord: () => void): Topology {
  const builder = new StreamsBuilder()
  const [first, second] = job.inputs.map((topic) => builder.stream(topic, STRINGS).peek(onRecord))
  if (job.topology === 'filter-map') {
    first!
      .filter((_, value) => value.startsWith('paid'))
      .mapValues((value) => value.toUpperCase(), Serdes.string)
      .to(job.output, STRINGS)
  } else if (job.topology === 'count') {
    first!
      .groupByKey()
      .count({ as: 'counts' })
      .toStream()
      .to(job.output, { key: Serdes.string, value: Serdes.long })
  } else {
    const windows = JoinWindows.ofTimeDifferenceAndGrace(job.windowMs, job.graceMs)
    first!.join(second!, (left, right) => `${left}|${right}`, windows).to(job.output, STRINGS)
  }
  return builder.build()
}
