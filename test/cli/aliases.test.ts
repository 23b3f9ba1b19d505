// Other tools' spellings either mean the same in Samsa, or fail with advice.
import { describe, expect, test } from 'vitest'
import { findCommand } from '../../src/cli/command-aliases.ts'
import { COMMANDS } from '../../src/cli/commands.ts'
import { withOwnOptions } from '../../src/cli/option-aliases.ts'
import { helpOf } from '../../src/cli/shared/arguments.ts'
import { rejection, Terminal, wordsOf } from './terminal.ts'

async function ownLine(line: string): Promise<string> {
  const found = await findCommand(COMMANDS, wordsOf(line))
  const declaration = await COMMANDS.find(({ name }) => name === found.name)?.declaration?.()
  const { words } = declaration ? await withOwnOptions(declaration, found) : found
  return [found.name, ...words].join(' ')
}

test.each([
  ['ls', 'topics list'],
  ['configs --describe', 'kafka configs --describe'],
  ['-b h:1 topics list', 'topics list -b h:1'],
  ['rpk topic ls -X brokers=h:1', 'topics list --bootstrap-server=h:1'],
  ['topics --topic a --delete', 'topics delete a'],
  ['topics --create --topic a -p3', 'topics create a --partitions=3'],
  ['topic alter-config a --delete retention.ms', 'topics alter a --delete-config=retention.ms'],
  ['-b h:1 -L -t a', 'topics describe a -b h:1'],
  ['topic consume a', 'consume a --from-beginning --follow --json'],
  ['topics consume a -o :end -f %k:%v', 'consume a --from-beginning --format=%k:%s'],
  ['topic consume a -o @1700000000', 'consume a --since=1700000000000 --follow --json --follow'],
  ['consume a -e', 'consume a --from-beginning'],
  ['consume -t a', 'consume a --from-beginning --follow'],
  ['consume --topic a --max-messages 1', 'consume a --max=1'],
  ['consume -t a --last 1', 'consume a --last 1'],
  ['consume a -b -k', 'consume a --from-beginning --follow --key-separator=#'],
  ['-Cq -t a -p0 -o -5 -e', 'consume a --partition=0 --last=5'],
  ['-G g a -e', 'consume --group=g a'],
  ['-G g a b -K:', 'consume --group=g a b --key-separator=:'],
  ['-P -t a -k ann -v', 'produce a --key=ann --partitioner=crc32'],
  ["topic produce a -f '%k %v\\n' -H a:b:c", 'produce a --key-separator=  --header=a=b:c'],
  ['group seek g --to start', 'groups reset g --to-earliest'],
  ['reset offset g -t a --oldest', 'groups reset g --topic=a --to-earliest --dry-run'],
  ['reset offset g -t a --oldest -e', 'groups reset g --topic=a --to-earliest'],
  ['groups --group g --reset-offsets --all-topics', 'groups reset g --dry-run'],
  ['groups --group g --reset-offsets --all-topics --execute', 'groups reset g'],
  ['groups --reset-offsets --all-topics --dry-run --execute', 'groups reset --dry-run'],
  ['kafka-acls.sh --list', 'kafka acls --list'],
  ['rpk registry subject ls -X registry.hosts=h:1', 'schemas list --schema-registry=h:1'],
  ['registry subject delete a b --permanent', 'schemas delete a b --permanent'],
  ['registry schema list a --format json', 'schemas versions a --json'],
  ['registry schema get a --schema-version 2 --print-schema', 'schemas show a --version=2'],
  [
    'registry schema create a --schema f --references http://h:1/x:b:1,y:c:2',
    'schemas register a --schema f --reference=http://h:1/x=b:1,y=c:2',
  ],
  [
    'registry schema check-compatibility a --schema f --schema-version latest',
    'schemas check a --schema f --version=latest',
  ],
  ['registry schema delete a --schema-version 1', 'schemas delete a --version=1'],
  ['registry compatibility-level set a --level FULL', 'schemas compatibility a --level FULL'],
  ['start -d', 'start --detach'],
  ['start -d --memory', 'start --detach --memory'],
  ['up -d -p 1:9092', 'start --detach --port=1'],
  ['down', 'stop'],
  ['ps -a', 'status'],
  ['cluster up --brokers 5', 'cluster start --nodes=5'],
])('samsa %s means samsa %s', async (line, expected) => {
  expect(await ownLine(line)).toBe(expected)
})

test.each([
  'start -d data -p 1',
  'produce a -k : -H url:a=b --key-separator word --format table --separator :',
  'produce a -k tab -- -t',
  'consume a -f json -k - -b h:1 --offset 5 -fr -n5',
  'groups reset g --shift-by -10 --topic a:0,1',
  'run -b h:1 npm test -t a',
])("samsa %s is Samsa's own line", async (line) => {
  expect((await ownLine(line)).replace('-f -r', '-fr')).toBe(line)
})

test("the examples of every command are Samsa's own lines, and the help has no alias", async () => {
  for (const { declaration: load } of COMMANDS) {
    const declaration = await load?.()
    if (declaration === undefined) continue
    expect(helpOf(declaration)).toBe(helpOf({ ...declaration, aliases: {} }))
    for (const example of declaration.examples ?? []) {
      const line = /^samsa ([^\n|]*)/.exec(example)?.[1]
      if (line) expect(await ownLine(line)).toBe(wordsOf(line).join(' '))
    }
  }
})

test.each([
  ['topic delete -r a', "use 'samsa kafka topics'"],
  ["topics --delete --topic 'a.*'", "Use 'samsa kafka topics'"],
  ['topics --create --delete --topic a', "Use 'samsa kafka topics'"],
  ['topic --delete retention.ms alter-config a', "Use 'samsa kafka topics'"],
  ['topic create a --dry', 'Unknown option --dry'],
  ['create topic a -v', 'Unknown option -v'],
  ['topic add-partitions a --num 2', 'the new total'],
  ['groups --reset-offsets --group g --to-latest --execute', 'requires --topic'],
  ['reset offset g --topic a --partition 0 --oldest -e', '--topic orders:0,1'],
  ['delete offset g --topic a', '--delete-offsets'],
  ['consume a --tail 5', 'Pass --last N'],
  ['consume a --formatter x', "Use 'samsa kafka console-consumer'"],
  ['topic consume a -f %o%e', 'the placeholders'],
  ['produce a -k alice', 'Pass --key to'],
  ['produce a --property key.separator=:', 'requires parse.key=true'],
  ['start -daemon', 'pass --detach'],
  ['down -v', 'samsa reset'],
  ['compose up -d', "use 'docker compose'"],
  ['acl list', "'samsa kafka acls'"],
  ['topics lst', 'Expected list, create'],
  ['cp', "Run 'samsa --help'"],
])('samsa %s fails with advice', async (line, advice) => {
  expect(await rejection(line)).toEqual({
    code: 2,
    out: '',
    error: expect.stringContaining(advice),
  })
})

test('no spelling of a password is repeated', async () => {
  const secrets = [
    '-X sasl.password=hunter2',
    '-Xsasl.password=hunter2',
    '-X sasl.password hunter2',
    '--password hunter2',
    '--password=hunter2',
    '--user ann:hunter2',
    '--consumer-property sasl.jaas.config=a.PlainLoginModule required password="hunter2";',
  ]
  for (const line of ['topic create a', 'topic consume a', '-P -t a', 'group list', 'up -d']) {
    for (const typed of secrets.flatMap((secret) => [`${line} ${secret}`, `${secret} ${line}`])) {
      const { code, error } = await rejection(typed)
      expect([typed, code, error.includes('hunter2')]).toEqual([typed, 2, false])
    }
  }
})

describe('on a broker', () => {
  async function open(...set: string[]) {
    const terminal = await Terminal.open(...set)
    return async (line: string, input = '') => {
      const { code, out, error } = await terminal.run(line, input)
      expect([line, code, code === 0 ? '' : error]).toEqual([line, 0, ''])
      return out
    }
  }

  test('aliases manage topics', async () => {
    const run = await open()
    await run('topic create a -p 3 -r 1 -c retention.ms=60000')
    await run('topics --create --topic b --partitions 2')
    expect(await run('get topics')).toBe('a\nb\n')
    expect(await run('-L -t a')).toMatch(/3 partitions[^]*retention\.ms=60000/)
    await run('topic alter-config a --set cleanup.policy=compact --delete retention.ms')
    expect(await run('topic describe a -a')).toMatch(/^a .*\n {2}cleanup.policy=compact\n {2}part/)
    await run('topic rm a')
    expect(await run('ls')).toBe('b\n')
  })

  test('aliases write and read records, and reset groups', async () => {
    const run = await open('num.partitions=2')
    await run("produce a -k ann -v 'one two' -H source:shop -p 1")
    await run('-P -t a -K: -p 1', 'bob:2\n')
    await run("topic produce a -f '%k %v\\n' -p 1", 'eve 3\n')
    await run('produce --topic a --property parse.key=true -p 1', 'joe\t4\n')
    expect(await run("-C -t a -c 1 -f '%p %k %h %s\\n'")).toBe('1 ann source=shop one two\n')
    expect(await run('-C -t a -p 1 -o 1 -e -K =')).toBe('bob=2\neve=3\njoe=4\n')
    expect(await run('consume a -o end -e')).toBe('')
    expect(JSON.parse(await run('topic consume a -n 1')).key).toBe('ann')
    await run('consume a -g g -e')
    const lag = async () => JSON.parse(await run('group describe g -o json')).lag
    await run('groups --reset-offsets --group g --topic a --to-earliest')
    expect(await lag()).toBe(0)
    await run('group seek g --to start')
    expect(await lag()).toBe(4)
  })
})
