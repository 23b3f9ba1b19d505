// `samsa seed`, and commands that use a schema registry, against an in-memory broker.
import { expect, test, vi } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { RegistryClient } from '../../../src/addons/registry/serde/index.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import type { CommandContext } from '../../../src/cli/shared/context.ts'
import { produce } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { avro, startTarget, text } from '../../addons/seed/harness.ts'
import { fakeContext } from '../fake-context.ts'
import { DescribeUserScramCredentials } from '../../../protocol/api/50-describe-user-scram-credentials.ts'
import { AlterUserScramCredentials } from '../../../protocol/api/51-alter-user-scram-credentials.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'

async function start(files: Record<string, string> = {}, { fs, addFile } = fakeContext()) {
  const target = await startTarget({
    schemaRegistry: true,
    config: {
      'samsa.record.age': 'timestamp',
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found': 'true',
    },
  })
  const { port, registry } = target.started
  for (const [name, content] of Object.entries(files)) addFile(`/s/${name}`, content)
  const run = async (line: string, typed = '', more: Partial<CommandContext> = {}) => {
    const input = async function* () {
      yield Buffer.from(typed)
    }
    const context = fakeContext({
      fs,
      network: async () => tcpNetwork(),
      clock: systemClock(),
      input,
      ...more,
    })
    const words = `${line} -b 127.0.0.1:${port}`.replace(
      'REGISTRY',
      `--schema-registry ${registry.url}`,
    )
    return { code: await runCommand(context, words.split(' ')), ...context.printed }
  }
  const values = async (topic: string) =>
    (await target.records(topic)).map(({ value }) => text(value))
  return { ...target, run, values, addFile, fs }
}

const manifest = (value: string, more = '') =>
  `topics: {t: {${more} records: [{key: k, value: ${value}}]}}\ngroups: {g: {offsets: {t: latest}}}`

test('replaces records and settings only with --reload, after validation and consent', async () => {
  const { run, values, addFile } = await start({ 'seed.yaml': manifest('old') })
  expect(await run('seed /s')).toEqual({
    code: 0,
    out: 'Created topic t with 1 partition\nWrote 1 record to topic t\nSet the offsets of group g for topic t\n',
    error: '',
  })
  await run('produce other', 'untouched')
  addFile('/s/seed.yaml', manifest('new', 'partitions: 0,'))
  expect((await run('seed /s --reload --yes')).code).toBe(2)
  addFile('/s/seed.yaml', manifest('new', 'partitions: 2, config: {cleanup.policy: compact},'))
  expect((await run('seed /s')).error).toContain('cleanup.policy is delete instead of compact')
  const piped = await run('seed /s --reload', 'y\n')
  expect(piped.code).toBe(2)
  expect(piped.error).toMatch(/^Cluster \S+ at .*\n.*\n.*RECORDS\n +t +1 +1\n.*requires --yes/)
  for (const response of ['n\n', '\n', '']) {
    expect((await run('seed /s --reload', response, { isInteractive: true })).code).toBe(1)
  }
  expect(await values('t')).toEqual(['old'])
  const { out } = await run('seed /s --reload --json', 'y\n', { isInteractive: true })
  expect(JSON.parse(out)).toMatchObject({
    createdTopics: 1,
    writtenRecords: 1,
    keptTopics: [],
    deletedTopics: ['t'],
  })
  expect([await values('t'), await values('other')]).toEqual([['new'], ['untouched']])
  expect(JSON.parse((await run('groups describe g --json')).out).lag).toBe(0)
  expect((await run('seed /s')).error).toBe('')
})

test("changes nothing if retention would delete a partition's records at once", async () => {
  const old = '{key: k, value: 1, timestamp: 2020-01-01}'
  const day = 'config: {retention.ms: 86400000}'
  const expired = await start({ 'seed.yaml': `topics:\n  a: {${day}, records: [${old}]}` })
  expect((await expired.run('seed /s')).error).toMatch(/records of a-0 at once.*retention.ms/s)
  expect((await expired.run('topics list')).out).not.toMatch(/^a\b/m)
  const { run } = await start({
    'seed.yaml': `topics:\n  a: {${day}, records: [${old}, {key: k, value: 2}]}\n  b: {config: {retention.ms: -1}, records: [${old}]}\n  c: {records: [${old}]}`,
  })
  expect((await run('seed /s')).error).toBe('')
  expect((await run('topics describe c')).out).toMatch(/retention\.ms\W+-1/)
})

const TWO_TOPICS = 'topics: {t: {records: [{value: old}]}, u: {records: [{value: old}]}}'
const onlyAllowed = (operations: string) =>
  `acls: [{principal: 'User:*', topic: u, operations: [${operations}]}, ` +
  "{principal: 'User:*', cluster: true, operations: [describe, describe_configs, alter]}]"

sampledTest(3).each([
  ['delete', 'read, write, create', 'Cannot reload topic u without the permission DELETE'],
  ['write', 'read, delete, create', 'Cannot reload topic u without the permission WRITE'],
  ['create', 'read, write, delete', 'Cannot create topic u'],
])('deletes nothing if it may not %s one of the topics', async (_, allowed, message) => {
  const { run, values } = await start({ 'seed.yaml': `${TWO_TOPICS}\n${onlyAllowed(allowed)}` })
  expect(await run('seed /s')).toMatchObject({ code: 0 })
  const { error } = await run('seed /s --reload --yes')
  expect([await values('t'), await values('u')]).toEqual([['old'], ['old']])
  expect(error).toContain(message)
})

fullTest('deletes nothing if the cluster would reject a topic', async () => {
  const { run, values, addFile } = await start({ 'seed.yaml': TWO_TOPICS })
  await run('seed /s')
  await run('topics create a_b')
  addFile('/s/seed.yaml', 'topics: {t: {replicas: 3, records: [{value: new}]}, a.b: 1}')
  const { error } = await run('seed /s --reload --yes')
  expect([await values('t'), error]).toEqual([['old'], expect.stringContaining('collides')])
  addFile('/s/seed.yaml', 'topics: {t: {replicas: 3, records: [{value: new}]}}')
  await run('seed /s --reload --yes')
  expect(await values('t')).toEqual(['new'])
})

fullTest('deletes nothing if the registry rejects a schema', async () => {
  const { run, addFile } = await start({
    'seed.yaml': `${manifest('{id: 1}')}\nschemas: {t-value: s.avsc}`,
    's.avsc': avro('A', [{ name: 'id', type: 'long' }]),
  })
  expect((await run('seed /s')).error).toContain('Pass --schema-registry')
  expect((await run('seed /s REGISTRY')).code).toBe(0)
  addFile('/s/s.avsc', avro('A', [{ name: 'id', type: 'int' }]))
  expect((await run('seed /s --reload --yes REGISTRY')).error).toContain('Cannot seed the subject')
  await run('produce t --format table REGISTRY', 'id\n9007199254740993\n')
  const { out } = await run('consume t --from-beginning REGISTRY')
  expect(out).toBe('{"id":1}\n{"id":9007199254740993}\n')
})

test("decodes and exports records with the schema of the topic's context", async () => {
  const files = fakeContext()
  const source = await start({}, files)
  const { url } = source.started.registry
  const registry = new RegistryClient({ url, network: tcpNetwork(), clock: systemClock() })
  const schema = (name: string) =>
    ({ type: 'AVRO', text: avro('A', [{ name, type: 'int' }]) }) as const
  await registry.register('people-value', schema('age'))
  await registry.register(':.eu:orders-value', schema('euros'))
  const record = { key: null, value: Buffer.of(0, 0, 0, 0, 1, 60), timestamp: Date.now() }
  await source.run('topics create orders')
  await produce(source.client, 'orders', [record], {})
  expect((await source.run('consume orders --from-beginning REGISTRY')).out).toBe('{"euros":30}\n')
  expect((await source.run('export /out --topic orders REGISTRY')).error).toBe('')
  const target = await start({}, files)
  await target.run('seed /out REGISTRY')
  expect((await target.run('consume orders --from-beginning REGISTRY')).out).toBe('{"euros":30}\n')
})

test('explains what to pass instead of a file, and how to replace records', async () => {
  const { run } = await start({ 'seed.yaml': manifest('a'), 'data/a.csv': 'a' })
  expect((await run('seed /s/seed.yaml')).error).toContain(
    '/s/seed.yaml is a file. Pass its folder',
  )
  expect((await run('seed /s/data')).error).toContain('topics:\n      orders:\n        records:')
  await run('produce t', 'k')
  expect((await run('seed /s')).error).toMatch(/had other records.*samsa seed \/s --reload/)
})

test('--dry-run prints the report of the next run, and changes nothing', async () => {
  const { run } = await start({ 'seed.yaml': manifest('a') })
  const planned = await run('seed /s --dry-run')
  expect(planned.error).toBe('This is a dry run. The seed would make these changes:\n')
  expect(await run('seed /s')).toEqual({ code: 0, out: planned.out, error: '' })
  const unchanged = { code: 0, out: 'The seed adds nothing.\n', error: '' }
  expect(await run('seed /s --dry-run')).toEqual(unchanged)
  expect(await run('seed /s')).toEqual(unchanged)
})

test('writes the records with a warning if it may not change the retention', async () => {
  const acls = onlyAllowed('read, write, describe_configs')
  const { run, values, addFile } = await start({ 'seed.yaml': `topics: {u: 1}\n${acls}` })
  await run('seed /s')
  addFile('/s/seed.yaml', TWO_TOPICS)
  expect((await run('seed /s')).error).toMatch(/retention.ms=-1 for topic u .*AUTHORIZATION/)
  expect(await values('u')).toEqual(['old'])
})

fullTest(
  'exports the newest records across many fetches, and leaves nothing if it is stopped',
  async () => {
    const values = Array.from({ length: 3000 }, (_, n) => `${n}`.padEnd(400, '.'))
    const source = await start({
      'seed.yaml':
        'topics: {t: {records: {file: data, format: lines}}}\ngroups: {g: {offsets: {t: {0: 2000}}}}',
      data: values.join('\n'),
    })
    await source.run('seed /s')
    expect((await source.run('export /out --max 2300')).out).toContain('t: 2300 records (raise')
    expect(source.fs.readdir('/out').toSorted()).toEqual(['records', 'seed.yaml'])
    const exported = (path: string) => readFile(source.fs, `/out/${path}`).toString().trim()
    expect(exported('seed.yaml')).toContain('0: 1300')
    expect(
      exported('records/t.jsonl')
        .split('\n')
        .map((line) => JSON.parse(line).value),
    ).toEqual(values.slice(700))
    let stop: (signal: string) => void
    const stopSignal = () => new Promise<string>((resolve) => (stop = resolve))
    const { code } = await source.run('export /new/out', '', {
      stopSignal,
      log: () => stop('SIGINT'),
    })
    expect([code, source.fs.stat('/new')]).toEqual([130, undefined])
  },
)

test('a failed export leaves nothing behind, so that it can be repeated', async () => {
  const { run, fs } = await start()
  await run('produce t', 'a')
  const rename = fs.rename.bind(fs)
  const failing = vi.spyOn(fs, 'rename').mockImplementation((from, to) => {
    if (to.endsWith('seed.yaml')) throw Object.assign(new Error(), { code: 'EPERM' })
    rename(from, to)
  })
  expect((await run('export /out')).error).toContain('Cannot write to /out: EPERM')
  expect(fs.stat('/out')).toBeUndefined()
  failing.mockRestore()
  expect((await run('export /out')).code).toBe(0)
})

test('an export only warns if it cannot remove its hidden folder', async () => {
  const { run, fs } = await start()
  await run('produce t', 'a')
  const failWith = (code: string) => () => {
    throw Object.assign(new Error(code), { code })
  }
  vi.spyOn(fs, 'rmdir').mockImplementation(failWith('EBUSY'))
  expect(await run('export /a')).toMatchObject({ code: 0, error: expect.stringContaining('EBUSY') })
  vi.spyOn(fs, 'open').mockImplementation(failWith('ENOSPC'))
  expect((await run('export /b')).error).toContain('Cannot write to /b: ENOSPC')
})

test('an export finishes before a closed pipe can end the process', async () => {
  const { run, fs } = await start()
  await run('produce t', 'a')
  const out = () => expect(fs.stat('/out/seed.yaml')).toBeDefined()
  expect((await run('export /out', '', { out })).code).toBe(0)
})

test('names each user, credential and ACL that it creates', async () => {
  const { run, client } = await start({
    'seed.yaml':
      'users: {carol: {password: old}}\nacls: [{principal: "User:carol", topic: t, operations: [READ]}]',
  })
  expect((await run('seed /s')).out).toMatch(/user carol\n.*ALLOW User:carol .* READ TOPIC t /)
  expect((await run('seed /s')).out).toBe('The seed adds nothing.\n')
  const deletions = [{ name: 'carol', mechanism: 1 }]
  await client.send(AlterUserScramCredentials, { deletions, upsertions: [] })
  expect((await run('seed /s')).out).toBe('The seed adds nothing.\n')
  const { results } = await client.send(DescribeUserScramCredentials, { users: null })
  expect(results).toMatchObject([{ user: 'carol', credentialInfos: [{ mechanism: 2 }] }])
})

test('says how to complete an interrupted reload', async () => {
  const { run } = await start({ 'seed.yaml': manifest('old') })
  await run('seed /s')
  const exit = vi.fn()
  const { error } = await run('seed /s --reload -y', '', { exit, stopSignal: async () => 'SIGINT' })
  expect(error).toContain('Run the same command again')
  expect(exit).toHaveBeenCalledWith(130)
})
