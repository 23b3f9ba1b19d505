import { expect, test } from 'vitest'
import { parseArguments } from '../../../src/cli/shared/arguments.ts'
import { consoleDeclaration } from '../../../src/cli/console/command.ts'
import { readyDeclaration } from '../../../src/cli/ready/command.ts'
import { restProxyDeclaration } from '../../../src/cli/rest-proxy/command.ts'
import { withRunDefaults } from '../../../src/cli/shared/enclosing-run.ts'
import { topicsDeclaration } from '../../../src/cli/topics/command.ts'

const RUN = { SAMSA_RUN_BOOTSTRAP_SERVERS: 'run:1', SAMSA_RUN_COMMAND_CONFIG: '/run' }

function connection(declaration, words: string[], environment: Record<string, string> = RUN) {
  const { options } = parseArguments(declaration, withRunDefaults(declaration, words, environment))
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
])('topics %j connects with %j', (words, expected) => {
  expect(connection(topicsDeclaration, words)).toEqual(expected)
})

test('ignores KAFKA_BOOTSTRAP_SERVERS', () => {
  const environment = { KAFKA_BOOTSTRAP_SERVERS: 'production:9092' }
  expect(connection(topicsDeclaration, [], environment)).toEqual([undefined, undefined])
})

test('does not affect a command that selects its cluster in another way', () => {
  const none = [undefined, undefined]
  expect(connection(consoleDeclaration, ['--cluster', 'a=b:1'])).toEqual(none)
  expect(connection(readyDeclaration, ['server.properties'])).toEqual(none)
  expect(connection(restProxyDeclaration, ['--set', 'bootstrap.servers=b:1'])).toEqual(none)
  const environment = { ...RUN, KAFKA_REST_BOOTSTRAP_SERVERS: 'b:1' }
  expect(connection(restProxyDeclaration, [], environment)).toEqual(none)
  expect(connection(restProxyDeclaration, [])).toEqual(['run:1', '/run'])
})
