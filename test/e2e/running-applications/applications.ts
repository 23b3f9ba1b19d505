// One application for each client library. Its arguments are the bootstrap servers, the registry's
// URL, the topic, its Avro schema, and its roles. Each role has its own Kafka client, which is
// replaced only after an error. The serializers, with their cached IDs, are never replaced.
//
// A record has the key `LIBRARY-N` and the value `{LIBRARY: KEY}`. The events are `acknowledged`
// with a `key`, `read` with a `key` and a `value`, and `failed` with an `error`. Each has its `role`,
// and its time in `at`.
import path from 'node:path'
import { KAFKA_VERSION } from '../../../base/kafka-version.ts'
import { apacheLibs } from '../apache-kafka/libs.ts'
import { Child } from '../real-clients/child.ts'
import { mavenLibs } from '../real-clients/maven.ts'
import { JVM } from '../real-clients/toolbox.ts'
import type { Judge } from '../real-clients/trial.ts'
import { npmPackages, python } from '../schema-registry/serializers.ts'
import { recordSchema } from './project.ts'

const CLIENTS = 'test/e2e/running-applications/clients'
/** A short-lived producer keeps asking for new producer IDs, as restarted services do. */
export const PRODUCERS = ['idempotent', 'transactional', 'short-lived']
/** The values of group.protocol. */
const CONSUMERS = ['classic', 'consumer']

export interface Application {
  readonly child: Child
  readonly roles: readonly string[]
}

const LIBRARIES = {
  java: { consumers: CONSUMERS, command: javaCommand },
  python: { consumers: CONSUMERS, command: () => [python(), '-B', `${CLIENTS}/application.py`] },
  kafkajs: {
    consumers: ['classic'],
    command: () => [process.execPath, `${CLIENTS}/application.mjs`, npmPackages()],
  },
}

/** `target` has the first three arguments. */
export function startApplications(judge: Pick<Judge, 'after'>, target: readonly string[]) {
  // Downloads block this process, so they come before the first start.
  const prepared = Object.entries(LIBRARIES).map(([name, { consumers, command }]) => {
    return { name, roles: [...PRODUCERS, ...consumers], words: command() }
  })
  return prepared.map(({ name, roles, words: [program, ...words] }): Application => {
    const args = [...words, ...target, recordSchema(name), ...roles]
    return { child: new Child(judge, name, program!, args), roles }
  })
}

function javaCommand(): string[] {
  const folders = [apacheLibs(KAFKA_VERSION), mavenLibs('registry-client', `${CLIENTS}/pom.xml`)]
  const jars = folders.map((folder) => path.join(folder, '*')).join(path.delimiter)
  return ['java', ...JVM, '-cp', jars, `${CLIENTS}/Application.java`]
}
