import { expect, test } from 'vitest'
import { loadConfig } from '../../src/config/load.ts'

const QUORUM = { KAFKA_CONTROLLER_QUORUM_VOTERS: '2@kafka:9093' }
const CLUSTER_ID = 'MkU3OEVBNTcwNTJENDM2Qg'
const KAFKA_LISTENERS = 'PLAINTEXT://:1,CONTROLLER://:9093'

test.each([
  [
    { ...QUORUM, NODE_ID: '2', NODE_ROLE: 'combined', KAFKA_LISTENERS },
    '2 broker,controller 1,9093',
  ],
  [{ ...QUORUM, BROKER_ID: '2', CLUSTER_ID }, '2 broker,controller 9092,9093'],
  [{ ...QUORUM, NODE_ID: '2', NODE_ROLE: 'controller' }, '2 controller 9093'],
  [{ ...QUORUM, NODE_ID: '3', NODE_ROLE: 'broker' }, '3 broker 9092'],
  [{ ...QUORUM, NODE_ID: '3', NODE_ROLE: 'broker', KAFKA_BROKER_ID: '4' }, '4 broker 9092'],
  [{ NODE_ROLE: 'combined', KAFKA_LISTENERS }, '1 broker,controller 1,9093'],
  [{ NODE_ID: '2', NODE_ROLE: 'broker' }, '1 broker,controller 9092'],
  [{ NODE_ID: 'web-1', NODE_ROLE: 'worker' }, '1 broker,controller 9092'],
])('in a container, %j gives the ID, roles and ports %s', (variables, expected) => {
  const config = loadConfig({ environment: { SAMSA_CONTAINER: 'true', ...variables } })
  const ports = config.listeners.map(({ port }) => port).join(',')
  expect(`${config.nodeId} ${config.text('process.roles')} ${ports}`).toBe(expected)
})

test('names the variable that has an invalid node ID', () => {
  const environment = { ...QUORUM, SAMSA_CONTAINER: 'true', NODE_ROLE: 'broker', NODE_ID: 'x' }
  expect(() => loadConfig({ environment })).toThrow(/'x' for node.id .*variable NODE_ID/)
})

test('ignores NODE_ROLE outside a container', () => {
  const environment = { NODE_ROLE: 'combined', KAFKA_LISTENERS }
  expect(() => loadConfig({ environment })).toThrow('has no security protocol')
})
