// Checks that a three-node cluster stays stable at full load: acks=all and replication factor 3, as
// fast as the machine can write. Broker heartbeats and the quorum's fetches share an event loop
// with that traffic. No broker may be fenced, which would show up as a higher leader epoch, and the
// active controller must not change.
//
// `--minutes=M` sets the duration (default: 1).
import { runLoad } from '../../../bench/method/load.ts'
import { SamsaCluster } from './samsa-cluster.ts'
import type { Check } from './trial.ts'

const TOPIC = 'load'
const PARTITIONS = 6
const BYTES = 1000
const RECORDS_PER_LOAD = 2_000_000
/** Retains only a few seconds of this load, so that it fits on the disk. */
const SETTINGS = { 'segment.bytes': String(64 << 20), 'retention.bytes': String(256 << 20) }
const SET = ['log.retention.check.interval.ms=5000', 'log.initial.task.delay.ms=5000']

export const fullLoad: Check = {
  name: 'full-load',
  about: 'three nodes at full load: none is fenced, and the controller stays',
  async run(trial) {
    const nodes = await SamsaCluster.start(trial, SET)
    const { bootstrap, login } = nodes
    await nodes.createTopics([TOPIC], PARTITIONS, SETTINGS)
    const before = await nodes.whole()
    const end = performance.now() + Number(trial.settings.get('minutes') ?? 1) * 60_000
    let [megabytes, seconds] = [0, 0]
    while (performance.now() < end) {
      const options = {
        topic: TOPIC,
        records: RECORDS_PER_LOAD,
        bytes: BYTES,
        partitions: PARTITIONS,
      }
      const load = {
        program: 'clients',
        mode: 'produce',
        options: { ...options, acks: 'all' },
        ...(login !== undefined && { properties: login.properties }),
      } as const
      const result = await runLoad({ name: 'three nodes', bootstrap }, load)
      megabytes += result.bytes / 1e6
      seconds += result.seconds
    }
    const after = await nodes.whole()
    trial.figure('MB/s over all that time', Math.round(megabytes / seconds))
    const epochs = after.partitions.map(
      ({ name, leader, epoch }) => `${name}: ${leader} in ${epoch}`,
    )
    const led = before.partitions.map(({ name, leader, epoch }) => `${name}: ${leader} in ${epoch}`)
    trial.equal('no partition had another leader', epochs, led)
    trial.equal('the controller is the same', after.controller, before.controller)
  },
}
