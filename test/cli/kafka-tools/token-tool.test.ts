// The expected texts were printed by Apache Kafka's own tool. test/e2e/kafka-tools compares more.
import { afterEach, beforeEach, expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { securedNetwork } from '../../../src/security/secured-network.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { run } from './run-tool.ts'

const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule'
const SCRAM = 'org.apache.kafka.common.security.scram.ScramLoginModule'
let bench: BrokerHarness

beforeEach(async () => {
  bench = await BrokerHarness.start({
    epoch: 1_700_000_000_000,
    set: [
      'listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT',
      'sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256',
      `listener.name.plaintext.plain.sasl.jaas.config=${PLAIN} required user_ann="a" user_bob="b";`,
      `listener.name.plaintext.scram-sha-256.sasl.jaas.config=${SCRAM} required;`,
      'delegation.token.secret.key=secret',
    ],
  })
})
afterEach(() => bench.stop())

const tokens = (words, login = {}) => {
  const ann = { mechanism: 'PLAIN', user: 'ann', password: 'a', isToken: false }
  const around = { clock: bench.clock, random: seededRandom(1) }
  const by = { tls: undefined, login: { ...ann, ...login } }
  const network = securedNetwork(bench.network, by, around)
  return run(bench, `tokens --command-config x ${words}`, { network })
}

test('creates, describes, renews, uses and expires a delegation token', async () => {
  const made = await tokens('--create --max-life-time-period -1 --renewer-principal User:bob')
  expect(made).toMatch(
    /^Calling create token operation with renewers :\[User:bob\] , max-life-time-period :-1\n/,
  )
  const [, id, hmac] = /\n(\S{22}) +(\S{86}==) User:ann +User:ann +\[User:bob\] +/.exec(made)!
  expect(made).toContain(`\nCreated delegation token with tokenId : ${id}\n`)
  expect(await tokens('--describe --owner-principal User:ann')).toContain(id)
  expect(await tokens('--describe')).toMatch(/for current user\.\nTotal number of tokens : 0\n/)
  expect(await tokens(`--renew --renew-time-period -1 --hmac ${hmac}`)).toMatch(
    /Completed renew operation\. New expiry date : 2023-11-1\dT\d\d:\d\d$/,
  )
  const login = { mechanism: 'SCRAM-SHA-256', user: id, password: hmac, isToken: true }
  expect(await tokens('--describe', login)).toMatch(
    /UnsupportedByAuthenticationException: Delegation Token requests are not allowed on PLAINTEXT/,
  )
  expect(await tokens(`--expire --expiry-time-period -1 --hmac ${hmac}`)).toMatch(
    /Completed expire/,
  )
  expect(await tokens(`--expire --expiry-time-period -1 --hmac ${hmac}`)).toMatch(
    /DelegationTokenNotFoundException: Delegation Token is not found on server\.$/,
  )
})

test.each([
  ['--create', /Missing required argument "\[max-life-time-period\]"/],
  ['--create --describe', /exactly one action: --create, --renew, --expire or --describe/],
  ['--describe --hmac x', /Option "\[describe\]" can't be used with option "\[hmac\]"/],
  ['--renew --renew-time-period 1 --hmac a_b', /--hmac is not valid base64/],
  ['--describe --owner-principal ann', /principalType:principalName but got ann/],
])('kafka-delegation-tokens %s reports an error', async (words, sentence) => {
  expect(await tokens(words)).toMatch(sentence)
})

test.each([
  ['--list', /SecurityDisabledException: No authorizer is configured/i],
  [
    '--add --transactional-id t --allow-principal User:a --operation TwoPhaseCommit',
    /No authorizer/i,
  ],
  ['--add --topic x', /You must specify one of: --allow-principal, --deny-principal/],
  ['--add --allow-principal User:a', /You must provide at least one resource/],
  ['--add --topic x --resource-pattern-type odd', /expected any, match, literal or prefixed/],
  ['--add --topic x --resource-pattern-type any', /'ANY' is not valid when adding acls/],
  [
    '--add --topic x --allow-principal User:a --operation Odd',
    /ResourceType TOPIC only supports operations \[READ, WRITE, /,
  ],
])('kafka-acls %s reports an error', async (words, sentence) => {
  const plain = await BrokerHarness.start()
  expect(await run(plain, `acls ${words}`)).toMatch(sentence)
  await plain.stop()
})

test('kafka-acls --add grants nothing after the first resource that is rejected', async () => {
  const authorizer = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'
  const set = [`authorizer.class.name=${authorizer}`, 'super.users=User:ANONYMOUS']
  const secured = await BrokerHarness.start({ set })
  const add = 'acls --add --topic a --topic b --allow-principal User:a --allow-host 10.0.0.0/99'
  const output = await run(secured, `${add} --allow-host 10.0.0.1`)
  expect(output).toContain('Error while executing ACL command')
  expect(output.match(/Adding ACLs/g)).toHaveLength(1)
  expect((await run(secured, 'acls --list')).match(/Current ACLs/g)).toHaveLength(1)
  await secured.stop()
})
