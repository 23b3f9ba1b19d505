// Starts Kafka with the Docker CLI, as a test script might.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'

const IMAGE = 'apache/kafka:4.1.0'
const docker = (line) => execFileSync('docker', line.split(' '), { encoding: 'utf8' }).trim()

docker(`run --detach --name detached --publish 9092:9092 ${IMAGE}`)
execFileSync('kcat', ['-b', 'localhost:9092', '-L', '-m', '60'])
docker('stop detached')
assert.equal(docker('wait detached'), '0')

const attached = spawn('docker', ['run', '--rm', '--name=attached', IMAGE])
const exit = once(attached, 'exit')
await once(attached.stdout, 'data')
docker('stop attached')
assert.deepEqual(await exit, [0, null])

assert.throws(() => docker(`run --rm --env KAFKA_NUM_PARTITIONS=x ${IMAGE}`), /num\.partitions/)
console.log('all started')
