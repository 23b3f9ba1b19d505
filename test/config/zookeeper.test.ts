import { expect, test } from 'vitest'
import { type ConfigInput, loadConfig } from '../../src/config/load.ts'
import { zooKeeperNotice } from '../../src/config/zookeeper.ts'

function noticeOf(input: ConfigInput) {
  const notice = zooKeeperNotice(loadConfig(input))
  return notice && { level: notice.level, text: notice.lines.join('\n') }
}

function container(id: number, more: Record<string, string> = {}): ConfigInput {
  const environment = {
    KAFKA_BROKER_ID: String(id),
    KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
    KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://kafka${id}:9092`,
  }
  return { environment: { ...environment, ...more } }
}

test('reports an error if the id or a replication factor implies other brokers', () => {
  expect(noticeOf(container(2))).toMatchObject({ level: 'error' })
  expect(noticeOf(container(2))!.text).toContain('KAFKA_BROKER_ID=2')
  const first = noticeOf(container(1, { KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '3' }))!
  expect(first.level).toBe('error')
  expect(first.text).toContain('KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=3')
})

test('only warns if nothing implies other brokers', () => {
  const notice = noticeOf(container(1, { KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '1' }))!
  expect(notice.level).toBe('warn')
  expect(notice.text).toContain('KAFKA_CONTROLLER_QUORUM_VOTERS')
})

test('suggests variables that configure a KRaft node and remove the notice', () => {
  const { text } = noticeOf(container(2))!
  const pairs = [...text.matchAll(/^ +(KAFKA_\w+)=(.*)$/gm)].map(([, name, value]) => [name, value])
  const config = loadConfig(container(2, Object.fromEntries(pairs)))
  expect(config.get('controller.quorum.voters')).toHaveLength(3)
  expect(config.listeners.map(({ name, isController }) => [name, isController])).toEqual([
    ['PLAINTEXT', false],
    ['CONTROLLER', true],
  ])
  expect(zooKeeperNotice(config)).toBeUndefined()
})

test('spells the settings in the same style as the source of zookeeper.connect', () => {
  const environment = { KAFKA_CFG_BROKER_ID: '2', KAFKA_CFG_ZOOKEEPER_CONNECT: 'zookeeper:2181' }
  expect(noticeOf({ environment })!.text).toContain('KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=')
  const file = { name: 's.properties', text: 'broker.id=2\nzookeeper.connect=localhost:2181\n' }
  expect(noticeOf({ file })!.text).toContain(' controller.quorum.voters=')
})

test('reports nothing without zookeeper.connect', () => {
  expect(noticeOf({ environment: { KAFKA_BROKER_ID: '2' } })).toBeUndefined()
  expect(noticeOf(container(2, { KAFKA_ZOOKEEPER_CONNECT: '' }))).toBeUndefined()
})
