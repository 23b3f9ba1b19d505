import { expect, test } from 'vitest'
import { UpdateFeatures } from '../../../protocol/api/57-update-features.ts'
import { alterMinIsr } from '../../../src/cli/cluster/min-isr.ts'
import { minIsrOf, planFor } from '../../../src/cli/cluster/plan.ts'
import { seededRandom } from '../../../base/random.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { clientOf, passing } from '../../support/broker-client.ts'

test('reads min.insync.replicas from the start settings', () => {
  const wishes = { voters: undefined, port: undefined, set: [] }
  const minimum = (set: string[]) =>
    minIsrOf(planFor(undefined, { ...wishes, set }, seededRandom(1)), '/c')
  expect(minimum([])).toBe('2')
  expect(minimum(['min.insync.replicas = 3'])).toBe('3')
})

test('alters min.insync.replicas in the metadata only if it is stored there', async () => {
  const bench = await BrokerHarness.start({
    set: ['min.insync.replicas=1', 'samsa.release.version=3.9'],
  })
  const { network, clock } = bench
  const bootstrap = [{ host: 'localhost', port: 9092 }]
  const alter = (minimum: string) =>
    passing(bench, alterMinIsr({ network, clock }, bootstrap, minimum))
  expect(await alter('2')).toBeUndefined()
  const client = await clientOf(bench)
  const featureUpdates = [
    { feature: 'metadata.version', maxVersionLevel: 23 },
    { feature: 'eligible.leader.replicas.version', maxVersionLevel: 1 },
  ]
  const raised = await passing(bench, client.send(UpdateFeatures, { featureUpdates }))
  expect(raised.errorCode).toBe(0)
  expect(await alter('2')).toBe('1')
  expect(await alter('2')).toBeUndefined()
  await passing(bench, client.close())
  await bench.stop()
})
