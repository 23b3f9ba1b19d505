import { expect, test } from 'vitest'
import { Instance } from '../../src/grader/instance.ts'
import { Sessions } from '../../src/grader/sessions.ts'
import { Trial } from '../../src/grader/trial.ts'

function observed(...requests: [string, object][]) {
  const [sessions, instance] = [new Sessions(() => 0), new Instance(1)]
  for (const [name, request] of requests) {
    sessions.observe({ api: { name }, request } as never, instance)
  }
  return { sessions, instance }
}

test.each([45_000, 300_000])(
  'keeps a session of %i ms alive whose heartbeat interval is a third of that',
  (sessionTimeoutMs) => {
    const { sessions, instance } = observed(['JoinGroup', { groupId: 'g', sessionTimeoutMs }])
    const slackMs = sessions.slackMs([instance])
    expect(slackMs).toBeGreaterThan(sessionTimeoutMs / 2)
    expect(sessionTimeoutMs - slackMs).toBeGreaterThan(sessionTimeoutMs / 3)
  },
)

test('knows the partitions of a streams member, whose heartbeats report only changes', () => {
  const heartbeat = (activeTasks): [string, object] => [
    'StreamsGroupHeartbeat',
    { groupId: 'g', memberEpoch: 1, activeTasks },
  ]
  const tasks = [
    { subtopologyId: '1', partitions: [0] },
    { subtopologyId: '0', partitions: [1, 3] },
  ]
  const { sessions, instance } = observed(heartbeat([]), heartbeat(tasks), heartbeat(null))
  expect(sessions.taskPartitionsOf(instance)).toEqual([1, 3])
})

test('waits no longer than the timeout for the heartbeat of a living instance', async () => {
  let [brokerMs, waitedMs] = [0, 0]
  const pause = async (ms) => {
    brokerMs += ms
    waitedMs += ms
  }
  const broker = {
    started: { instruments: { clock: { monotonic: () => brokerMs }, traffic: {} } },
    kafka: {
      trace: { note() {} },
      clock: {
        advance: async (ms, options) => {
          if (options?.sessions) brokerMs += ms
        },
      },
    },
  }
  const trial = new Trial(
    { pause } as never,
    broker as never,
    { timeoutMs: 1000, report() {} } as never,
    new AbortController().signal,
  )
  const join = { api: { name: 'JoinGroup' }, request: { groupId: 'g', sessionTimeoutMs: 600_000 } }
  trial.instances.push(new Instance(1), new Instance(2))
  for (const instance of trial.instances) trial.sessions.observe(join as never, instance)
  await trial.kill(trial.instances[0]!, 'now')
  expect(brokerMs).toBeGreaterThan(600_000)
  expect(waitedMs).toBeLessThan(2000)
})
