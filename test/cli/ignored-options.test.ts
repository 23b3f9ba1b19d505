// A destructive action must reject an option that it would ignore, because the user may expect the
// option to limit the damage. No broker runs here, so each command must fail before it connects.
import { expect, test } from 'vitest'
import { runCommand } from '../../src/cli/commands.ts'
import { fakeContext } from './fake-context.ts'

const SERVER = '--bootstrap-server localhost:9092'
const OF_GROUPS = ['dry-run', 'state=Empty', 'offsets', 'members']
const IGNORED: Record<string, string[]> = {
  'topics delete t': ['partitions=1', 'replication-factor=1', 'config=a=b', 'if-not-exists'],
  'log repair data --cut': ['from=5', 'max=1'],
  [`kafka topics ${SERVER} --delete --topic .*`]: [
    'partitions=1',
    'replication-factor=1',
    'replica-assignment=1',
    'config=a=b',
    'if-not-exists',
    'topics-with-overrides',
    'topic-id=a',
    'delete-config=a',
    'at-min-isr-partitions',
    'unavailable-partitions',
    'under-replicated-partitions',
  ],
  [`kafka consumer-groups ${SERVER} --delete --all-groups`]: [...OF_GROUPS, 'type=classic'],
  [`kafka consumer-groups ${SERVER} --delete-offsets --group g --topic t`]: OF_GROUPS,
  [`kafka consumer-groups ${SERVER} --reset-offsets --all-groups --all-topics --to-latest --execute`]:
    ['state=Empty', 'type=classic'],
  [`kafka share-groups ${SERVER} --delete --all-groups`]: OF_GROUPS,
  [`kafka share-groups ${SERVER} --delete-offsets --group g --topic t`]: OF_GROUPS,
  [`kafka streams-groups ${SERVER} --delete --all-groups`]: OF_GROUPS,
}
const cases = Object.entries(IGNORED).flatMap(([line, options]) =>
  options.map((one) => [line, one]),
)

test.each(cases)('%s rejects --%s', async (line, option) => {
  const context = fakeContext({ network: () => Promise.reject(new Error('The command connected')) })
  const code = await runCommand(context, [...line.split(' '), `--${option}`])
  expect(context.printed.error).toMatch(new RegExp(`(--|\\[)${option.split('=')[0]}`))
  expect(code).toBe(line.startsWith('kafka') ? 1 : 2)
})

test.each([
  ['config --port 9001 --port 9002', 'samsa: --port is repeated. Only its last value is used.\n'],
  ['config --port 9001 --port 9001 --set num.partitions=2 --set node.id=2', ''],
])('%s warns only if a value is lost', async (line, warning) => {
  const context = fakeContext()
  expect(await runCommand(context, line.split(' '))).toBe(0)
  expect(context.printed.error).toBe(warning)
})

test.each(['cluster start --nodes 0', 'run -- true'])(
  '%s names the broker variables that it ignores',
  async (line) => {
    const environment = { KAFKA_NUM_PARTITIONS: '4', KAFKA_TOPIC: 't', KAFKA_SSL_KEY_PASSWORD: 'x' }
    const context = fakeContext({ environment, run: async () => 0 })
    await runCommand(context, line.split(' '))
    expect(context.printed.error).toContain('ignore KAFKA_NUM_PARTITIONS. ')
  },
)
