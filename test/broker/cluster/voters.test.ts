// Tests dynamic voter changes (KIP-853) with complete brokers in one process.
import { expect, test } from 'vitest'
import { errors } from '../../../protocol/errors.ts'
import { fullTest } from '../../support/full-test.ts'
import { directoryId, VotingCluster } from '../../support/voting-cluster.ts'

const DONE = { errorCode: errors.NONE, errorMessage: null }

test('a quorum grows from one voter to three and survives removal of the first', async () => {
  const voting = new VotingCluster(1)
  await voting.boot(1, 2, 3)
  expect([voting.leader, voting.votersAt(2)]).toEqual([1, [1]])
  expect(await voting.add(2)).toEqual(DONE)
  expect(await voting.add(3)).toEqual(DONE)
  await voting.until(() => [1, 2, 3].every((id) => voting.votersAt(id).length === 3))
  voting.cluster.killNow(1)
  await voting.until(() => voting.leader > 1)
  expect(await voting.remove(1)).toEqual(DONE)
  expect(voting.votersAt(voting.leader)).toEqual([2, 3])
  expect(voting.cluster.failures).toEqual([])
})

test('a leader that removes itself resigns and becomes a follower', async () => {
  const voting = new VotingCluster(3)
  await voting.boot(1, 2, 3)
  const former = voting.leader
  expect(await voting.remove(former)).toEqual(DONE)
  await voting.until(() => voting.leader > 0 && voting.leader !== former)
  await voting.until(() => voting.quorum(former).raft.quorum.role.name === 'follower')
  expect(voting.votersAt(former)).not.toContain(former)
  expect(voting.cluster.failures).toEqual([])
})

test('a broker sends heartbeats to the new controller after the only voter is replaced', async () => {
  const voting = new VotingCluster(1)
  await voting.boot(1, 2)
  expect(await voting.add(2)).toEqual(DONE)
  expect(await voting.remove(1)).toEqual(DONE)
  await voting.until(() => voting.leader === 2)
  for (let second = 0; second < 15; second++) {
    await voting.cluster.pass(1000)
    expect(voting.cluster.metadata?.brokers.get(1)?.fenced).toBe(false)
  }
  voting.cluster.stopLater(1)
  await voting.until(() => voting.cluster.node(1) === undefined)
  expect(voting.cluster.metadata?.brokers.get(1)?.fenced).toBe(true)
  expect(voting.cluster.failures).toEqual([])
})

test('a voter whose disk fails does not report unsynced records as replicated', async () => {
  const voting = new VotingCluster(3)
  await voting.boot(1, 2, 3)
  const { leader } = voting
  const broken = [1, 2, 3].find((id) => id !== leader)!
  voting.cluster.node(broken)!.files.decide(({ kind, path }) => {
    const isOfLog = kind === 'sync' && path.includes('__cluster_metadata-0/0')
    return isOfLog ? { kind: 'fail', code: 'EIO' } : undefined
  })
  const { log: copy } = voting.quorum(broken).raft
  expect((await voting.remove(6 - leader - broken)).errorCode).toBe(errors.REQUEST_TIMED_OUT)
  expect(copy.syncedOffset).toBeLessThan(copy.end.offset)
  const claimed = voting.quorum(leader).raft.status().peers.get(broken)!.endOffset
  expect(claimed).toBe(copy.syncedOffset)
})

test('a removed leader backs off when it cannot write quorum-state', async () => {
  const voting = new VotingCluster(2)
  await voting.boot(1, 2)
  const former = voting.leader
  let tries = 0
  voting.cluster.node(former)!.files.decide(({ kind, path }) => {
    if (kind !== 'write' || !path.includes('quorum-state')) return undefined
    tries++
    return { kind: 'fail', code: 'ENOSPC' }
  })
  expect(await voting.remove(former)).toEqual(DONE)
  await voting.until(() => voting.leader === 3 - former)
  await voting.cluster.pass(1000)
  expect(tries).toBeGreaterThan(0)
  expect(tries).toBeLessThan(300)
})

test('a new voter backs off when it cannot write quorum-state', async () => {
  const voting = new VotingCluster(3)
  await voting.boot(1, 2)
  voting.cluster.boot(3)
  let tries = 0
  const { files } = voting.cluster.node(3)!
  files.decide(({ kind, path }) => {
    if (kind !== 'write' || !path.includes('quorum-state')) return undefined
    // The voter first writes its leader's ID, and then that it has caught up.
    return ++tries > 2 ? { kind: 'fail', code: 'ENOSPC' } : undefined
  })
  await voting.cluster.pass(1000)
  expect(tries).toBeGreaterThan(2)
  expect(tries).toBeLessThan(300)
  files.decide(() => undefined)
  await voting.until(() => voting.cluster.node(3)!.state === 'running')
})

test('an observer finds the new leader quickly after the old leader is removed', async () => {
  const voting = new VotingCluster(2)
  await voting.boot(1, 2, 3)
  const former = voting.leader
  expect(await voting.remove(former)).toEqual(DONE)
  const { clock } = voting.cluster
  const removedAt = clock.monotonic()
  const leaderAt = (id: number) => voting.quorum(id).raft.quorum.leaderId
  await voting.until(() => [1, 2, 3].every((id) => leaderAt(id) === 3 - former))
  expect(clock.monotonic() - removedAt).toBeLessThan(1000)
  expect(voting.cluster.failures).toEqual([])
})

test('rejects invalid and concurrent voter changes with the reason', async () => {
  const voting = new VotingCluster(3)
  await voting.boot(1, 2, 3)
  expect(await voting.add(2)).toMatchObject({
    errorCode: errors.DUPLICATE_VOTER,
    errorMessage: expect.stringMatching(/^The voter id for ReplicaKey\(id=2, .* already part of/),
  })
  expect(await voting.add(4)).toMatchObject({ errorCode: errors.REQUEST_TIMED_OUT })
  expect((await voting.remove(5)).errorCode).toBe(errors.VOTER_NOT_FOUND)
  const first = voting.leader
  const second = [1, 2, 3].find((id) => id !== first)!
  for (const id of [1, 2, 3]) if (id !== first) voting.cluster.pause(id)
  const removal = voting.remove(second)
  expect(await voting.add(4)).toEqual({
    errorCode: errors.REQUEST_TIMED_OUT,
    errorMessage: 'Request timed out waiting for leader to handle previous voter change request',
  })
  for (const id of [1, 2, 3]) if (id !== first) voting.cluster.resume(id)
  expect([errors.NONE, errors.REQUEST_TIMED_OUT]).toContain((await removal).errorCode)
})

test('a controller with a new disk removes its old voter entry and rejoins', async () => {
  const voting = new VotingCluster(3, ['controller.quorum.auto.join.enable=true'])
  await voting.boot(1, 2, 3)
  const lost = [1, 2, 3].find((id) => id !== voting.leader)!
  voting.cluster.killNow(lost)
  voting.cluster.replaceDisk(lost)
  await voting.boot(lost)
  await voting.until(() => {
    const directories = voting.leader < 0 ? [] : voting.quorum(voting.leader).raft.rules.directories
    const now = new Map(directories).get(lost)
    return now !== undefined && now !== directoryId(lost)
  })
  expect(voting.cluster.failures).toEqual([])
})

fullTest(
  'a controller with a new disk survives a crash at any point of its first start',
  async () => {
    const voting = new VotingCluster(3, ['controller.quorum.auto.join.enable=true'])
    const { cluster } = voting
    await voting.boot(1, 2, 3)
    const { metadata } = cluster.node(voting.leader)!.parts!
    const topic = {
      name: 't',
      numPartitions: 1,
      replicationFactor: 3,
      assignments: [],
      configs: [],
    }
    const request = { topics: [topic], timeoutMs: 1000, validateOnly: false }
    metadata.call('createTopics', request, () => undefined)
    await voting.until(() => cluster.metadata?.topicsByName.has('t') === true)
    const lost = [1, 2, 3].find((id) => id !== voting.leader)!
    cluster.killNow(lost)
    cluster.replaceDisk(lost)
    for (let ms = 0; ms < 100; ms += 5) {
      cluster.boot(lost)
      await cluster.pass(ms)
      cluster.killNow(lost)
    }
    await voting.boot(lost)
    expect(cluster.failures).toEqual([])
  },
)

test('a static quorum upgrades to a dynamic quorum and stays dynamic after a restart', async () => {
  const voting = new VotingCluster(3, [], true)
  await voting.boot(1, 2, 3)
  await voting.until(() => voting.quorum(voting.leader).changes.canUpgradeKraftVersion())
  expect((await voting.remove(1)).errorCode).toBe(errors.UNSUPPORTED_VERSION)
  voting.quorum(voting.leader).changes.upgradeKraftVersion()
  await voting.until(() => [1, 2, 3].every((id) => voting.quorum(id).kraftVersion() === 1))
  for (const id of [1, 2, 3]) voting.cluster.killNow(id)
  await voting.boot(1, 2, 3)
  await voting.until(() => voting.leader > 0)
  expect(voting.quorum(voting.leader).raft.rules.directories?.size).toBe(3)
  expect(voting.cluster.failures).toEqual([])
})
