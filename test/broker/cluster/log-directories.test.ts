// What a broker tells a controller on another node about its log directories.
import { expect, test } from 'vitest'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import { ClusterBench } from '../../support/cluster-bench.ts'

test('a broker that tells of a cordon is heard afterwards too', async () => {
  const bench = await ClusterBench.start()
  const controller = (id) => bench.node(id)!.parts!.quorum.driver.quorum.leaderId
  // The first connection to a new controller is that for heartbeats; that for requests is newer.
  const former = controller(1)
  const others = [1, 2, 3].filter((id) => id !== former)
  await bench.kill(former)
  await bench.until(() => others.every((id) => others.includes(controller(id))))
  await bench.pass(3000)
  const id = others.find((each) => each !== controller(each))!
  const configs = [{ name: 'cordoned.log.dirs', value: '*', configOperation: 0 }]
  const resources = [{ resourceType: 4, resourceName: `${id}`, configs }]
  bench.link(id).send(IncrementalAlterConfigs, 1, { resources, validateOnly: false })
  await bench.pass(20_000)
  const broker = bench.metadata!.brokers.get(id)!
  expect(broker).toMatchObject({ fenced: false, cordonedDirectories: broker.directories })
})
