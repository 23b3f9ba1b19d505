// Measures resident memory when idle, and during and after producing and consuming 1 GB.
import type { Cluster } from '../../test/e2e/apache-kafka/cluster.ts'
import { sleep } from '../../test/support/until.ts'
import { runLoad } from '../method/load.ts'
import { createTopics, untilProduced } from '../method/raw.ts'
import { withEmptyCache } from '../method/startup.ts'
import { peakMegabytes, residentMegabytes } from '../method/usage.ts'
import { TOPIC_SETTINGS } from '../servers/settings.ts'
import type { PeerName, Row, Size, Workload } from '../workload.ts'
import { unknownSteal } from './shapes.ts'

export const memory: Workload = {
  name: 'memory',
  answers: 'How much memory does the broker use when idle and under load?',
  note: `The results are the resident memory of the broker's process after a first start, including mapped files. The load is one
client that produces 1 GB of 1 KB records and then consumes them. Apache Kafka's result depends mostly on its heap, which
is 1 GB by default and 128 MB when tuned. Samsa and Apache Kafka leave the records in the page cache, which does not count,
whereas kfake keeps them in its process.`,
  peers: ['samsa-development', 'samsa', 'apache', 'apache-small', 'kfake'],
  isFresh: true,
  rows: [
    resident('samsa-development', 'idle', 'Idle'),
    resident('samsa-development', 'after', 'After the load'),
    resident('samsa-development', 'peak', 'Peak'),
    resident('samsa', 'idle', 'Idle, with `samsa.profile=kafka`', 1 / 5),
    resident('samsa', 'after', 'After the load, with `samsa.profile=kafka`', 1 / 3),
  ],
  quick: {
    peers: ['samsa', 'apache'],
    rounds: 1,
    size: { records: 200_000, rest: 1 },
    seconds: 22,
  },
  full: { rounds: 3, size: { records: 1_000_000, rest: 3 }, seconds: 190 },
  measure: (target, size) =>
    withEmptyCache(async (variables) => {
      const place = await target.place()
      const cluster = await place.start(variables)
      const figures = await underLoad(cluster, size)
      await cluster.kill()
      // Otherwise the kernel would write this log to the disk during the next run.
      place.remove()
      return { figures, steal: unknownSteal }
    }),
}

function resident(side: PeerName, figure: string, what: string, ratioAtMost?: number): Row {
  const goal = ratioAtMost !== undefined && { goal: { ratioAtMost } }
  return { figure, what, unit: 'MB', better: 'less', digits: 0, side, ...goal }
}

async function underLoad(cluster: Cluster, size: Size): Promise<Record<string, number>> {
  await untilProduced(cluster.bootstrap, 'first', performance.now())
  // Let the broker settle before measuring its idle memory.
  await sleep(size['rest']! * 1000)
  const idle = residentMegabytes(cluster.pid)
  await createTopics(cluster.bootstrap, ['load'], { partitions: 1, settings: TOPIC_SETTINGS })
  const options = { topic: 'load', records: size['records']! }
  const produce = { ...options, bytes: 1000 }
  await runLoad(cluster, { program: 'clients', mode: 'produce', options: produce })
  await runLoad(cluster, { program: 'clients', mode: 'consume', options })
  await sleep(1000)
  return { idle, after: residentMegabytes(cluster.pid), peak: peakMegabytes(cluster.pid) }
}
