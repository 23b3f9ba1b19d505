// Checks that forwarded requests are authorized as the original client. The controller has an
// authorizer and requires authentication, but the broker has neither for its clients. A request
// that the broker forwards for an anonymous client must get only that client's permissions.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { systemClock } from '../../../../base/clock.ts'
import { ZERO_UUID } from '../../../../base/uuid.ts'
import { Metadata } from '../../../../protocol/api/03-metadata.ts'
import { CreateTopics } from '../../../../protocol/api/19-create-topics.ts'
import { DescribeUserScramCredentials } from '../../../../protocol/api/50-describe-user-scram-credentials.ts'
import { AlterUserScramCredentials } from '../../../../protocol/api/51-alter-user-scram-credentials.ts'
import { errorName } from '../../../../protocol/errors.ts'
import { connectClient } from '../../../../src/client/index.ts'
import { tcpNetwork } from '../../../../src/net/tcp-network.ts'
import { stablePort } from '../../../support/port.ts'
import type { Trial } from '../trial.ts'

export const PASSED_ON = 'requests that a broker passes on'

const MODULE =
  'org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="secret" user_node="secret";'

export async function checkPassedOn(trial: Trial): Promise<void> {
  const bootstrap = [{ host: '127.0.0.1', port: await startNodes(trial) }]
  const around = { network: tcpNetwork(), clock: systemClock() }
  const client = await connectClient({ ...around, bootstrap, clientId: 'anonymous' })
  trial.after(() => client.close())
  const used = [{ name: 'used', topicId: ZERO_UUID }]
  await client.send(Metadata, { topics: used, allowAutoTopicCreation: true })
  // The controller handles this request after the automatic creation that Metadata triggered.
  const topic = { name: 'asked', numPartitions: 1, replicationFactor: 1 }
  const topics = [{ ...topic, assignments: [], configs: [] }]
  const created = await client.send(CreateTopics, { topics, timeoutMs: 30_000 })
  trial.equal(
    'an anonymous client creates no topic',
    errorName(created.topics[0]!.errorCode),
    'TOPIC_AUTHORIZATION_FAILED',
  )
  const secret = { iterations: 4096, salt: Buffer.alloc(16), saltedPassword: Buffer.alloc(32) }
  const upsertions = [{ name: 'admin', mechanism: 1, ...secret }]
  const altered = await client.send(AlterUserScramCredentials, { deletions: [], upsertions })
  trial.equal(
    'it sets no password',
    errorName(altered.results[0]!.errorCode),
    'CLUSTER_AUTHORIZATION_FAILED',
  )
  const all = await client.send(Metadata, { topics: null })
  const users = await client.send(DescribeUserScramCredentials, { users: null })
  const found = [...all.topics.map(({ name }) => name), ...users.results.map(({ user }) => user)]
  trial.equal('the cluster has no user and no topic, nor one from its first use', found, [])
}

/** Returns the port of the broker. */
async function startNodes(trial: Trial): Promise<number> {
  const directory = trial.directory()
  const [controller, broker] = [await stablePort(), await stablePort()]
  const start = (id: number, own: readonly string[]) => {
    const properties = path.join(directory, `${id}.properties`)
    const lines = [
      `node.id=${id}`,
      `log.dirs=${path.join(directory, `${id}`)}`,
      `controller.quorum.voters=1@127.0.0.1:${controller}`,
      'controller.listener.names=CONTROLLER',
      'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
      'sasl.enabled.mechanisms=PLAIN',
      'sasl.mechanism.controller.protocol=PLAIN',
      `listener.name.controller.plain.sasl.jaas.config=${MODULE}`,
      ...own,
    ]
    writeFileSync(properties, `${lines.join('\n')}\n`)
    return trial.broker({ properties })
  }
  await start(1, [
    'process.roles=controller',
    `listeners=CONTROLLER://127.0.0.1:${controller}`,
    'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users=User:node',
  ])
  await start(2, ['process.roles=broker', `listeners=PLAINTEXT://127.0.0.1:${broker}`])
  return broker
}
