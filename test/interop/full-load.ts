// Three nodes that take records with acks=all as fast as this machine can write them, three times each.
// Heartbeats and the quorum's fetches share an event loop with all that: no broker may be fenced, which
// would show as a partition in a later leader epoch, and no other controller elected.
// `--minutes=M` (1) is how long.
import { runLoad } from '../../bench/method/load.ts'
import { SamsaCluster } from './samsa-cluster.ts'
import type { Check } from './trial.ts'

const TOPIC = 'load'
const PARTITIONS = 6
const BYTES = 1000
const RECORDS_PER_LOAD = 2_000_000
/** The disk holds some seconds of it. */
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
