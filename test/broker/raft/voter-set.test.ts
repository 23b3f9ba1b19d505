import { expect, test } from 'vitest'
import { replicaText } from '../../../src/broker/raft/voter-set.ts'
import { diskOf } from './scripted-node.ts'

test.each([
  [diskOf(2), diskOf(2)],
  [undefined, '<undefined>'],
])('names a replica with the directory ID %s as Apache Kafka does', (directoryId, text) => {
  expect(replicaText({ nodeId: 2, directoryId })).toBe(`ReplicaKey(id=2, directoryId=${text})`)
})
