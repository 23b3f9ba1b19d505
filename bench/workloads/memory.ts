// Measures resident memory when idle, and during and after producing and consuming 1 GB.
import { runLoad } from '../method/load.ts'
import { recyclePages } from '../method/pages.ts'
import { createTopics, untilProduced } from '../method/raw.ts'
import { sample } from '../method/sampler.ts'
import { residentMegabytes } from '../method/usage.ts'
import { TOPIC_SETTINGS } from '../servers/settings.ts'
import type { Measurement, Row, Size, Target, Workload } from '../workload.ts'
import { sleep } from '../../test/support/until.ts'
import { keepsTopics, unknownSteal } from './shapes.ts'

function resident(figure: string, what: string, ratioAtMost?: number): Row {
  const goal = ratioAtMost === undefined ? {} : { goal: { ratioAtMost } }
  return { figure, what: `Resident memory ${what}`, unit: 'MB', better: 'less', ...goal }
}

export const memory: Workload = {
  name: 'memory',
  answers: 'How much memory does the broker use when idle and under load?',
  peers: ['samsa', 'apache', 'samsa-node24', 'kfake'],
  isFresh: true,
  rows: [
    resident('idle', 'when idle', 1 / 6),
    resident('after', 'after the load', 1 / 3),
    resident('peak', 'at its peak'),
    { ...resident('idle', 'when idle, with Samsa on Node 24'), side: 'samsa-node24' },
    { ...resident('after', 'after the load, with Samsa on Node 24'), side: 'samsa-node24' },
  ],
  quick: { rounds: 1, otherRounds: 0, size: { records: 200_000, rest: 1 }, seconds: 14 },
  full: { rounds: 3, otherRounds: 2, size: { records: 1_000_000, rest: 3 }, seconds: 110 },
  measure: inAndOut,
}

async function inAndOut(target: Target, size: Size): Promise<Measurement> {
  const cluster = await (await target.place()).start()
  await untilProduced(cluster.bootstrap, 'first', performance.now())
  // Let the broker settle before measuring its idle memory.
  await sleep(size['rest']! * 1000)
  const idle = residentMegabytes(cluster.pid)
  const records = size['records']!
  recyclePages(records * 1000)
  const shape = { partitions: 1, settings: TOPIC_SETTINGS }
  if (keepsTopics(target.peer)) await createTopics(cluster.bootstrap, ['load'], shape)
  const watching = sample(100, () => residentMegabytes(cluster.pid))
  const options = { topic: 'load', records }
  const produce = { ...options, bytes: 1000 }
  await runLoad(cluster, { program: 'clients', mode: 'produce', options: produce })
  await runLoad(cluster, { program: 'clients', mode: 'consume', options })
  await sleep(1000)
  const curve = watching.stop()
  const after = residentMegabytes(cluster.pid)
  await cluster.stop()
  const peak = Math.max(...curve.map(([, megabytes]) => megabytes))
  return { figures: { idle, after, peak }, curves: { resident: curve }, steal: unknownSteal }
}
