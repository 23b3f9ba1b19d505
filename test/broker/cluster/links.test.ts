// Tests network partitions that heal, and dead connections that close much later.
import { expect, test } from 'vitest'
import { ClusterHarness } from '../../support/cluster-harness.ts'

test('a reconnected broker is not fenced when its old connection closes', async () => {
  const bench = await ClusterHarness.start()
  const { leaderId: controller } = bench.node(1)!.parts!.quorum.raft.quorum
  const follower = (controller % 3) + 1
  const isFenced = () =>
    bench.node(controller)!.parts!.metadata.image().brokers.get(follower)!.fenced
  const between = [
    [controller, follower],
    [follower, controller],
  ] as const
  for (const [from, to] of between) bench.wires.cut(from, to)
  await bench.until(isFenced, 15_000)
  for (const [from, to] of between) bench.wires.restore(from, to)
  await bench.until(() => !isFenced(), 5000)
  const healedAt = bench.clock.monotonic()
  await bench.until(() => isFenced() || bench.clock.monotonic() > healedAt + 20_000)
  expect(isFenced()).toBe(false)
  expect(bench.failures).toEqual([])
})
