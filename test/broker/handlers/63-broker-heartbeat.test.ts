import { expect, test } from 'vitest'
import { BrokerHeartbeat } from '../../../protocol/api/63-broker-heartbeat.ts'
import { errors } from '../../../protocol/errors.ts'
import { brokerHeartbeat } from '../../../src/broker/handlers/63-broker-heartbeat.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'

test("rejects a late heartbeat from a broker's older connection", async () => {
  const bench = await ClusterHarness.start()
  const { leaderId } = bench.node(1)!.parts!.quorum.raft.quorum
  const brokerId = (leaderId % 3) + 1
  const { epoch: brokerEpoch } = bench.metadata!.brokers.get(brokerId)!
  const [old, young] = [bench.controllerLink(leaderId), bench.controllerLink(leaderId)]
  const say = async (link, wantFence) => {
    const currentMetadataOffset = bench.metadata!.offset
    const draft = { brokerId, brokerEpoch, currentMetadataOffset, wantFence, wantShutDown: false }
    const said = link.send(BrokerHeartbeat, 1, draft)
    await bench.until(() => said.response !== undefined)
    return said.response
  }
  expect(await say(young, false)).toMatchObject({ errorCode: errors.NONE, isFenced: false })
  expect((await say(old, true)).errorCode).toBe(errors.REQUEST_TIMED_OUT)
  expect(bench.metadata!.brokers.get(brokerId)!.fenced).toBe(false)
  expect((await say(young, true)).errorCode).toBe(errors.NONE)
  await bench.until(() => bench.metadata!.brokers.get(brokerId)!.fenced)
})

test("an unauthorized heartbeat does not supersede the broker's connection", () => {
  const heard: number[] = []
  const context = {
    permissions: { authorize: () => false },
    client: { principal: 'alice' },
    node: { notices: { logOnce: () => undefined } },
    connection: { heartbeatFrom: (id) => heard.push(id) > 0 },
  }
  const response = brokerHeartbeat.serve(context as never, { brokerId: 1 } as never)
  expect(response).toMatchObject({ errorCode: errors.CLUSTER_AUTHORIZATION_FAILED })
  expect(heard).toEqual([])
})
