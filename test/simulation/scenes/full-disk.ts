// Ends a run on one node with a full disk, which retention has to free.
import { randomBelow, randomOf } from '../../../base/random.ts'
import { leftoverFile } from '../../../src/simulation/checks/clean-up.ts'
import { batchOf } from '../../../src/simulation/clients/batches.ts'
import { SimulatedClient } from '../../../src/simulation/clients/client.ts'
import { writeBatch } from '../clients/write-batch.ts'
import type { SceneContext, WaitUntil } from './scene.ts'

const TOPIC = 'expiring'
const WRITER = 103

export async function expireOnFullDisk(stage: SceneContext, until: WaitUntil): Promise<void> {
  const { cluster, nodes, seed, preparation } = stage
  const random = randomOf(seed, 'full disk')
  await preparation.createTopic(TOPIC, 1, {
    // The records expire after ten seconds, whether they age by their timestamp or their arrival.
    'message.timestamp.type': 'LogAppendTime',
    'retention.ms': '10000',
    ...(randomBelow(random, 3) === 0 && { 'internal.segment.bytes': '200' }),
  })
  const client = new SimulatedClient(cluster, WRITER, TOPIC, nodes)
  const write = (): (() => string | undefined) => {
    let missing: string | undefined = `a write to ${TOPIC} is not acknowledged`
    void writeBatch(client, batchOf(['value'])).then(() => (missing = undefined))
    return () => missing
  }
  for (let left = randomBelow(random, 6); left >= 0; left--) await until(write())
  const { files, parts } = cluster.node(nodes[0]!)!
  files.decide(({ kind }) => (kind === 'write' ? { kind: 'fail', code: 'ENOSPC' } : undefined))
  const rejected = randomBelow(random, 2) === 0 ? write() : undefined
  const { log } = parts!.partitions.localReplica(TOPIC, 0)!
  await until(() =>
    log.sizeInBytes() > 0 ? 'a full disk keeps expired records' : leftoverFile(cluster, nodes[0]!),
  )
  files.decide(() => undefined)
  await until(rejected ?? write())
}
