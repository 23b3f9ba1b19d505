// The three Go clients. One module (programs/go) pins their versions, and contains a command for
// each client and a shared package. Downloads and intermediate build results go into Go's own
// caches, and the executables go into the test cache.
import { readdirSync } from 'node:fs'
import path from 'node:path'
import { requireTool } from '../../../apache-kafka/libs.ts'
import { runProgram } from '../../../../support/program.ts'
import { fetched } from '../../fetched.ts'
import type { ClientProgram } from '../client-program.ts'

const MODULE = 'test/e2e/real-clients/matrix/programs/go'
const SHARED = [`${MODULE}/go.mod`, `${MODULE}/go.sum`, ...filesOf('lines')]

// The order determines which clients share a consumer group. kafka-go cannot share a group with
// librdkafka on any broker. It sends a version 1 subscription without the owned partitions that
// this version requires, so librdkafka assigns it no partitions. As the group leader, kafka-go also
// rejects the fields that newer versions add after the user data (segmentio/kafka-go issues 1128
// and 1196; seen with 0.4.51 and librdkafka 2.12.1). franz-go can read kafka-go's subscription.
export const go: readonly ClientProgram[] = [
  {
    ...program('kafka-go', 'segmentio kafka-go 0.4.51', 'segmentio'),
    remark:
      'Cannot share a consumer group with librdkafka clients, even on Apache Kafka (kafka-go issues 1128 and 1196)',
  },
  program('franz-go', 'franz-go 1.22.6', 'franz'),
  program('sarama', 'sarama 1.63.0', 'sarama'),
]

function program(name: string, title: string, command: string): ClientProgram {
  const files = [...SHARED, ...filesOf(command)]
  return {
    name,
    title,
    language: 'Go',
    files,
    prepare: () => [goProgram(command)],
  }
}

/** Builds a command of the module, unless it is in the cache, and returns its path. */
export function goProgram(command: string): string {
  const built = fetched(`go-${command}`, [...SHARED, ...filesOf(command)], (fresh) => {
    requireTool('go', ['version'], 'Go 1.27 or newer')
    const build = ['go', 'build', '-C', MODULE, '-o', path.join(fresh, command)]
    runProgram('nice', [...build, `./${command}`], { timeoutMs: 900_000 })
  })
  return path.join(built, command)
}

function filesOf(folder: string): string[] {
  return readdirSync(`${MODULE}/${folder}`)
    .sort()
    .map((name) => `${MODULE}/${folder}/${name}`)
}
