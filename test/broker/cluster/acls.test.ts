// Tests ACLs in a cluster. A broker forwards requests with the client's principal, and the
// controller authorizes them.
import { expect, test } from 'vitest'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { SaslHandshake } from '../../../protocol/api/17-sasl-handshake.ts'
import { SaslAuthenticate } from '../../../protocol/api/36-sasl-authenticate.ts'
import { CreateAcls } from '../../../protocol/api/30-create-acls.ts'
import { CreateDelegationToken } from '../../../protocol/api/38-create-delegation-token.ts'
import { DescribeQuorum } from '../../../protocol/api/55-describe-quorum.ts'
import { Envelope } from '../../../protocol/api/58-envelope.ts'
import { errors } from '../../../protocol/errors.ts'
import * as listenerSecurity from '../../../src/broker/listeners/listener-security.ts'
import { plainToken } from '../../../src/security/plain.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { newTopic } from '../../support/requests.ts'

const USERS = 'user_node="node" user_alice="alice"'
const MODULE = `org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="node" ${USERS};`
const SET = [
  'listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
  'inter.broker.listener.name=PLAINTEXT',
  'sasl.enabled.mechanisms=PLAIN',
  'sasl.mechanism.controller.protocol=PLAIN',
  'sasl.mechanism.inter.broker.protocol=PLAIN',
  `listener.name.plaintext.plain.sasl.jaas.config=${MODULE}`,
  `listener.name.controller.plain.sasl.jaas.config=${MODULE}`,
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:node',
  'delegation.token.secret.key=a secret of the cluster',
]

async function requested(bench, link, ...[api, version, draft]) {
  const sent = link.send(api, version, draft)
  await bench.until(() => sent.response !== undefined)
  return sent.response
}

async function logIn(bench, link, user) {
  await requested(bench, link, SaslHandshake, 1, { mechanism: 'PLAIN' })
  await requested(bench, link, SaslAuthenticate, 2, { authBytes: plainToken(user, user) })
  return link
}

test("the controller authorizes forwarded requests with the client's principal", async () => {
  const security = () => Promise.resolve(listenerSecurity)
  const bench = await ClusterHarness.start({ security, set: SET })
  const active = bench.node(1).parts.quorum.raft.quorum.leaderId
  const other = [1, 2, 3].find((id) => id !== active)
  const alice = await logIn(bench, bench.link(other), 'alice')
  const create = async () => {
    const request = { topics: [newTopic('a', 1)], timeoutMs: 5000 }
    return (await requested(bench, alice, CreateTopics, 7, request)).topics[0].errorCode
  }
  expect(await create()).toBe(errors.TOPIC_AUTHORIZATION_FAILED)
  const creation = { resourceType: 2, resourceName: 'a', host: '*', permissionType: 3 }
  const creations = [{ ...creation, principal: 'User:alice', operation: 5 }]
  const denied = await requested(bench, alice, CreateAcls, 3, { creations })
  expect(denied.results[0].errorCode).toBe(errors.CLUSTER_AUTHORIZATION_FAILED)
  const node = await logIn(bench, bench.link(other), 'node')
  const made = await requested(bench, node, CreateAcls, 3, { creations })
  expect(made.results[0].errorCode).toBe(errors.NONE)
  expect(await create()).toBe(errors.NONE)
  const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }]
  const quorum = await requested(bench, alice, DescribeQuorum, 2, { topics })
  expect(quorum.errorCode).toBe(errors.CLUSTER_AUTHORIZATION_FAILED)
  const owner = { ownerPrincipalType: null, ownerPrincipalName: null }
  const wanted = { ...owner, renewers: [], maxLifetimeMs: -1 }
  const token = await requested(bench, alice, CreateDelegationToken, 3, wanted)
  expect(token).toMatchObject({ errorCode: errors.NONE, principalName: 'alice' })
  // Clients may not send inter-node requests to a controller.
  const direct = await logIn(bench, bench.controllerLink(active), 'alice')
  const enveloped = { requestData: Buffer.alloc(0), requestPrincipal: null }
  const rejected = await requested(bench, direct, Envelope, 0, {
    ...enveloped,
    clientHostAddress: Buffer.alloc(4),
  })
  expect(rejected.errorCode).toBe(errors.CLUSTER_AUTHORIZATION_FAILED)
})
