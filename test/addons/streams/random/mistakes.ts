// The operators' mistakes and cluster faults of silent-stalls.test.ts, each with the message that
// has to explain it.
import assert from 'node:assert/strict'
import { CreateAcls } from '../../../../protocol/api/30-create-acls.ts'
import { DeleteAcls } from '../../../../protocol/api/31-delete-acls.ts'
import { OPERATIONS, RESOURCE_TYPES } from '../../../../src/broker/controller/authorizer.ts'
import { TransactionalProducer } from '../../../../src/client/index.ts'
import { DAY_MS, HOUR_MS, type VirtualStage } from '../virtual-stage.ts'

export interface Scene {
  readonly stage: VirtualStage
  readonly pick: <T>(options: readonly T[]) => T
  /** The topic that has its partition 1 on node 2, or null if there is no such node. */
  readonly remote: string | null
  readonly create: (topic: string) => Promise<void>
  readonly internal: readonly string[]
  /** Sends one input to partition 0. Returns its ID and the words that name it. */
  readonly send: (
    topic: string,
    how?: { aheadMs?: number; padding?: number },
  ) => Promise<{ id: string; name: string }>
  /** Allows these inputs (default: all from now on) to be lost, if a message matches. */
  readonly mayLose: (message: RegExp, ids?: readonly string[]) => void
  /** Runs `work` while the application's requests are delayed. */
  readonly unnoticed: (work: () => Promise<void>) => Promise<void>
}

export interface Mistake {
  /** Must match a message if any input is still waiting after ten seconds. */
  readonly message: RegExp
  /** True if the message is due even if all input has moved. */
  readonly isAlwaysReported?: boolean
  /** The topics that the test itself cannot use until the repair. */
  readonly unavailable?: readonly string[]
  readonly repair?: () => Promise<unknown>
}

export const SOURCES = ['orders', 'refunds']
export const OUTPUTS = ['out', 'dead']
const [ANY, ALL, DENY, ALLOW] = [1, 2, 2, 3]

/** Matches a message that has all these parts. */
export const having = (...parts: string[]) =>
  new RegExp(parts.map((part) => `(?=.*(${part}))`).join(''))

export const MISTAKES: Record<string, (scene: Scene) => Promise<Mistake>> = {
  async missingTopic({ stage, pick, create }) {
    const topic = pick([...SOURCES, ...OUTPUTS])
    await stage.remove(topic)
    return {
      message: having(`\\b${topic}\\b`, 'not exist'),
      isAlwaysReported: SOURCES.includes(topic),
      unavailable: [topic],
      repair: () => create(topic),
    }
  },
  async deletedInternalTopic({ stage, pick, internal, mayLose }) {
    const topic = pick(internal)
    await stage.remove(topic)
    const message = having(`${topic}|Store latest`, 'deleted')
    if (topic.endsWith('repartition')) mayLose(message)
    return { message }
  },
  async recreatedSource({ stage, create, pick, send, mayLose, unnoticed }) {
    const topic = pick(SOURCES)
    const message = having(topic, 'recreated')
    await unnoticed(async () => {
      mayLose(message, [(await send(topic)).id])
      await stage.remove(topic)
      await create(topic)
    })
    return { message }
  },
  async retention({ stage, pick, send, mayLose, unnoticed }) {
    const topic = pick(SOURCES)
    const message = having(`${topic}-0`, 'retention deleted')
    await unnoticed(async () => {
      mayLose(message, [(await send(topic)).id])
      await stage.configure(topic, 'retention.ms', '1')
      await stage.cluster.pass(2100)
      await stage.configure(topic, 'retention.ms', null)
    })
    return { message }
  },
  async offlinePartition({ stage: { cluster }, remote, internal, pick }) {
    const how = pick(['stop', 'kill', 'pause'] as const)
    await cluster[how](2)
    // The cluster notices a crash only after its own timeout, so the leader may still be listed.
    const cause = how === 'stop' ? 'no leader' : 'no leader|brokers are running'
    return {
      message: having([remote, ...internal].join('|'), cause),
      unavailable: [remote],
      async repair() {
        if (how === 'pause') cluster.resume(2)
        else cluster.boot(2)
        await cluster.running(2)
        await cluster.pass(3000)
      },
    }
  },
  async deniedPermission({ stage: { admin, pass }, pick, internal }) {
    const topic = pick([...SOURCES, ...OUTPUTS, ...internal])
    const operation = SOURCES.includes(topic) ? OPERATIONS.READ : OPERATIONS.WRITE
    const acl = {
      resourceType: RESOURCE_TYPES.TOPIC,
      resourceName: topic,
      principal: 'User:*',
      host: '*',
    }
    const creations = [
      { ...acl, operation: ALL, permissionType: ALLOW },
      { ...acl, operation, permissionType: DENY },
    ]
    assert.equal((await pass(admin.send(CreateAcls, { creations }))).results[1].errorCode, 0)
    const filters = [
      {
        resourceTypeFilter: ANY,
        resourceNameFilter: topic,
        principalFilter: null,
        hostFilter: null,
        operation: ANY,
        permissionType: ANY,
      },
    ]
    return {
      message: having(`\\b${topic}\\b`, 'TOPIC_AUTHORIZATION_FAILED', 'ACL'),
      repair: () => pass(admin.send(DeleteAcls, { filters })),
    }
  },
  async openTransaction({ stage: { admin, pass, now }, pick }) {
    const topic = pick(SOURCES)
    const producer = await pass(
      TransactionalProducer.open({ client: admin, transactionalId: 'other' }),
    )
    const record = { partition: 0, key: null, value: null, timestamp: now() }
    await pass(new Promise((resolve) => producer.send(topic, record, resolve)))
    return { message: having(topic, 'open transaction'), repair: () => pass(producer.abort()) }
  },
  async oldEvent({ pick, send, mayLose }) {
    const { id } = await send(pick(SOURCES), { aheadMs: -3 * DAY_MS })
    const message = having('too late', 'the record at offset')
    mayLose(message, [id])
    return { message }
  },
  async acceptedFutureEvent({ pick, send, mayLose }) {
    const { name } = await send(pick(SOURCES), { aheadMs: HOUR_MS / 2 })
    const message = having('too late', `future, because ${name}`)
    mayLose(message)
    return { message }
  },
  async rejectedFutureEvent(scene) {
    const mistake = await rejected(
      scene,
      { aheadMs: 2 * HOUR_MS },
      'INVALID_TIMESTAMP',
      'message.timestamp.after.max.ms',
    )
    scene.mayLose(having('too late', 'future, because the record'))
    return mistake
  },
  async largeResult(scene) {
    await scene.stage.configure('out', 'max.message.bytes', '1000')
    return rejected(scene, { padding: 2000 }, 'MESSAGE_TOO_LARGE', 'max.message.bytes')
  },
}

/** Sends an input whose output the broker rejects. The repair follows the message's advice. */
async function rejected(
  { stage, pick, send, mayLose, internal }: Scene,
  how,
  code: string,
  key: string,
) {
  const { id, name } = await send(pick(SOURCES), how)
  const parts = [`${name}|offset \\d+ of app-moved-repartition`, code, key]
  mayLose(having(...parts, 'results are skipped'), [id])
  return {
    message: having(...parts),
    async repair() {
      for (const topic of ['out', ...internal]) await stage.configure(topic, key, `${DAY_MS}`)
    },
  }
}
