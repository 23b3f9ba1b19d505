import { expect, test } from 'vitest'
import { parseArguments } from '../../../src/cli/shared/arguments.ts'
import { consoleDeclaration } from '../../../src/cli/console/command.ts'
import { readyDeclaration } from '../../../src/cli/ready/command.ts'
import { restProxyDeclaration } from '../../../src/cli/rest-proxy/command.ts'
import { ownRegistryUrl, withDefaultCluster } from '../../../src/cli/shared/default-cluster.ts'
import { topicsDeclaration } from '../../../src/cli/topics/command.ts'
import { fakeContext } from '../fake-context.ts'

const RUN = { SAMSA_RUN_BOOTSTRAP_SERVERS: 'run:1', SAMSA_RUN_COMMAND_CONFIG: '/run' }

async function connection(declaration, words: string[], environment: Record<string, string> = RUN) {
  const context = fakeContext({ environment })
  context.addFile('/bob', '')
  const [, completed] = await withDefaultCluster(context, declaration, words)
  const { options } = parseArguments(declaration, completed)
  return [options['bootstrap-server'], options['command-config']]
}

test.each([
  [[], ['run:1', '/run']],
  [
    ['-b', 'run:1'],
    ['run:1', '/run'],
  ],
  [
    ['-b', 'other:2'],
    ['other:2', undefined],
  ],
  [
    ['--command-config', '/bob'],
    ['run:1', '/bob'],
  ],
])('topics %j connects with %j', async (words, expected) => {
  expect(await connection(topicsDeclaration, words)).toEqual(expected)
})

test('ignores KAFKA_BOOTSTRAP_SERVERS', async () => {
  const environment = { KAFKA_BOOTSTRAP_SERVERS: 'production:9092' }
  expect(await connection(topicsDeclaration, [], environment)).toEqual([undefined, undefined])
})

test('does not affect a command that selects its cluster in another way', async () => {
  const none = [undefined, undefined]
  expect(await connection(consoleDeclaration, ['--cluster', 'a=b:1'])).toEqual(none)
  expect(await connection(readyDeclaration, ['server.properties'])).toEqual(none)
  expect(await connection(restProxyDeclaration, ['--set', 'bootstrap.servers=b:1'])).toEqual(none)
  const environment = { ...RUN, KAFKA_REST_BOOTSTRAP_SERVERS: 'b:1' }
  expect(await connection(restProxyDeclaration, [], environment)).toEqual(none)
  expect(await connection(restProxyDeclaration, [])).toEqual(['run:1', '/run'])
})

test('uses only the registry of samsa run, and only for its broker', async () => {
  const inherited = { ...RUN, SCHEMA_REGISTRY_URL: 'http://production' }
  const urlOf = (environment: Record<string, string>, servers: string) =>
    ownRegistryUrl(fakeContext({ environment }), { 'bootstrap-server': servers })
  expect(await urlOf(inherited, 'run:1')).toBeUndefined()
  const own = { ...inherited, SAMSA_RUN_SCHEMA_REGISTRY_URL: 'http://run:2' }
  expect(await urlOf(own, 'run:1')).toBe('http://run:2')
  expect(await urlOf(own, 'other:1')).toBeUndefined()
})
