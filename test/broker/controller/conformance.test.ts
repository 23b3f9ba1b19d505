import { NO_TOKENS } from '../../../src/broker/controller/delegation-tokens.ts'
import { randomBelow } from '../../../base/random.ts'
import {
  controllerMachine,
  type ControllerInput,
  type ControllerTypes,
} from '../../../src/broker/controller/controller.ts'
import { conformanceSuite } from '../machine/conformance.ts'
import {
  ALL_PERMISSIONS,
  BOOTSTRAP,
  CLUSTER_ID,
  createRequest,
  heartbeat,
  newTopic,
  registration,
  validators,
} from './harness.ts'

let offset = 0

conformanceSuite<ControllerTypes<number>>('the controller', {
  machine: () =>
    controllerMachine<number>({
      clusterId: CLUSTER_ID,
      nodeId: 1,
      validators,
      bootstrapRecords: BOOTSTRAP,
      kraftVersion: 0,
      voterIds: () => [],
      ignoresCase: false,
      nextOffset: () => offset++,
      sessions: { sessionMs: 0, reconnectMs: 0 },
      predecessor: () => -1,
      elections: { balanceMs: 300_000, uncleanMs: 300_000 },
      tokens: NO_TOKENS,
      fetchedEnd: () => Infinity,
    }),
  image: () => null,
  token: (serial) => serial,
  input(random, token, state) {
    const name = `t${randomBelow(random, 4)}`
    const permissions = ALL_PERMISSIONS
    const id = 1 + randomBelow(random, 3)
    const epoch = state.brokers.get(id)?.epoch ?? 0
    const dice = randomBelow(random, 6)
    const input: ControllerInput<number> = [
      {
        kind: 'createTopics',
        token,
        request: createRequest(newTopic(name, 2)),
        permissions,
      } as const,
      {
        kind: 'deleteTopics',
        token,
        request: { topicNames: [name], topics: [], timeoutMs: 1 },
        permissions,
      } as const,
      { kind: 'registerBroker', token, request: registration(id), permissions } as const,
      {
        kind: 'brokerHeartbeat',
        token,
        request: { ...heartbeat(id, epoch, epoch), wantFence: randomBelow(random, 4) === 0 },
        permissions,
      } as const,
      {
        kind: 'allocateProducerIds',
        token,
        request: { brokerId: id, brokerEpoch: epoch },
        permissions,
      } as const,
      {
        kind: 'createPartitions',
        token,
        request: {
          topics: [{ name, count: 3 + randomBelow(random, 3), assignments: null }],
          timeoutMs: 1,
          validateOnly: false,
        },
        permissions,
      } as const,
    ][dice]!
    return { input, token }
  },
  hard: ({ newMap: _newMap, ...hard }) => structuredClone(hard),
})
