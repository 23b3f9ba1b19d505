// Tests how `samsa console` parses clusters and registries from its command line.
import { expect, test } from 'vitest'
import { parseArguments } from '../../../src/cli/shared/arguments.ts'
import { clustersOf, registryOf } from '../../../src/cli/console/clusters.ts'
import { consoleDeclaration } from '../../../src/cli/console/command.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { fakeContext } from '../fake-context.ts'

const context = fakeContext()
const FILES = {
  '/prod': [
    'bootstrap.servers=a:1,b:2',
    'schema.registry.url=https://schemas.example.org',
    'basic.auth.user.info=anna:se:cret',
    'samsa.console.read.only=true',
  ],
  '/login': ['security.protocol=SSL'],
  '/typo': ['bootstrap.servers=a:1', 'samsa.console.read.only=yes'],
}
for (const [path, lines] of Object.entries(FILES)) {
  writeFile(context.fs, path, Buffer.from(lines.join('\n')))
}

function clusters(line: string) {
  return clustersOf(context, parseArguments(consoleDeclaration, line.split(' ')).options)
}

test('each cluster has its own address, credentials, registry and read-only flag', async () => {
  const all = clusters(
    '-b here:1 --cluster dev=d:9 --cluster prod=/prod --schema-registry dev=r:8081',
  )
  expect(all).toMatchObject([
    { name: 'default', servers: 'here:1', registry: undefined, isReadOnly: false },
    { name: 'dev', servers: 'd:9', file: undefined, registry: 'r:8081', isReadOnly: false },
    { name: 'prod', servers: 'a:1,b:2', file: '/prod', isReadOnly: true },
  ])
  expect(await registryOf(context, all[2]!)).toMatchObject({
    url: 'https://schemas.example.org',
    login: { username: 'anna', password: 'se:cret' },
  })
  expect(clusters('--cluster dev=d:9 --read-only')).toMatchObject([{ isReadOnly: true }])
  expect(clusters('--schema-registry http://u:a=b@r')).toMatchObject([
    { name: '', registry: 'http://u:a=b@r' },
  ])
})

test.each([
  ['--cluster d:9', 'expected NAME=HOST:PORT or NAME=FILE'],
  ['--cluster ..=d:9', 'expected NAME=HOST:PORT or NAME=FILE'],
  ['--cluster a=d:9 --cluster a=e:9', 'The cluster name a is used twice.'],
  ['--cluster a=/login', '/login does not set bootstrap.servers'],
  ['--cluster a=/typo', "'yes' for samsa.console.read.only in /typo: expected true or false"],
  ['--cluster a=d:9 --command-config /login', 'require --bootstrap-server'],
  ['--cluster a=d:9 --cluster b=e:9 --schema-registry http://r', 'use --schema-registry NAME=URL'],
  ['--cluster a=d:9 --schema-registry b=http://r', 'refers to the cluster b'],
])('rejects %s', (line, sentence) => {
  expect(() => clusters(line)).toThrow(sentence)
})
