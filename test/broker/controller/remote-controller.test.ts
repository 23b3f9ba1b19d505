import { expect, test } from 'vitest'
import { BrokerHeartbeat } from '../../../protocol/api/63-broker-heartbeat.ts'
import { decode, encode } from '../../../protocol/schema/codec.ts'
import { RemoteController } from '../../../src/broker/controller/remote-controller.ts'
import type { RemoteControllerOptions } from '../../../src/broker/controller/remote-controller.ts'
import { heartbeat } from './harness.ts'

const DIRECTORY = 'AAAAAAAAAAAAAAAAAAABAA'

test.each([
  [1, null],
  [2, [DIRECTORY]],
])('a controller whose heartbeat has version %i hears of cordons: %j', (version, cordons) => {
  const heard: unknown[] = []
  const call = ({ draft }: { draft(version: number): never }) => {
    const { request } = BrokerHeartbeat
    heard.push(decode(request, version, encode(request, version, draft(version))))
  }
  const options = { leaderId: () => 1, connect: () => ({ call }) }
  const controller = new RemoteController(options as unknown as RemoteControllerOptions)
  controller.heartbeat({ ...heartbeat(2, 7, 9), cordonedLogDirs: [DIRECTORY] }, () => undefined)
  expect(heard).toMatchObject([{ brokerId: 2, brokerEpoch: 7, cordonedLogDirs: cordons }])
})
