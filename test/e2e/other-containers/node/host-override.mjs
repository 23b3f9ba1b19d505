// Reaches Redis, which the engine publishes only on the host in TESTCONTAINERS_HOST_OVERRIDE.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { KafkaContainer } from '@testcontainers/kafka'
import { GenericContainer } from 'testcontainers'

class Redis extends GenericContainer {
  async beforeContainerCreated() {
    this.hostConfig.PortBindings = { '6379/tcp': [{ HostIp: '127.0.0.2', HostPort: '' }] }
  }
}

const redis = await new Redis('redis:7').withExposedPorts(6379).start()
const url = `redis://${redis.getHost()}:${redis.getMappedPort(6379)}`
assert.equal(String(execFileSync('redis-cli', ['-u', url, 'ping'])), 'PONG\n')
const kafka = await new KafkaContainer('confluentinc/cp-kafka:7.9.0').withKraft().start()
execFileSync('kcat', ['-b', `${kafka.getHost()}:${kafka.getMappedPort(9093)}`, '-L', '-m', '60'])
console.log('all started')
