import assert from 'node:assert'
import { describe, expect, test } from 'vitest'
import { COMMANDS } from '../../../src/cli/commands.ts'
import { parseToolOptions } from '../../../src/cli/kafka-tools/options.ts'
import { TOOLS } from '../../../src/cli/kafka-tools/tools.ts'
import { parseArguments } from '../../../src/cli/shared/arguments.ts'
import { correctionOf } from '../../../src/cli/spellings/correction.ts'
import { findJob, withoutProgram } from '../../../src/cli/spellings/find-job.ts'
import { CONNECTION, JOBS } from '../../../src/cli/spellings/table.ts'
import { skipWithout } from '../../support/platform.ts'
import { correctedIn, rejection, Terminal, wordsOf } from './terminal.ts'

const SERVER = '--bootstrap-server localhost:9092'

test.each([
  ['version', '--version'],
  ['help topic', 'topics --help'],
  ['ls', 'topics list'],
  ['-b h:1 topics list', 'topics list --bootstrap-server h:1'],
  ['rpk topic ls -X brokers=h:1', 'topics list --bootstrap-server h:1'],
  ['-Cq -b h:1 -t a -p0 -o -5 -e', 'consume a --bootstrap-server h:1 --partition 0 --last 5'],
  ['-C -t a', 'consume a --from-beginning --follow'],
  ['-C -t a -o end', 'consume a'],
  ['-Q -t a:0:-2', `kafka get-offsets --topic-partitions a:0 --time earliest ${SERVER}`],
  ['-P -t a -m 5', 'produce a'],
  [
    'acl create --deny-principal bob,eve --operation describe_configs --topic a,b',
    'kafka acls --add --deny-principal User:bob --deny-principal User:eve ' +
      `--operation describeconfigs --topic a --topic b ${SERVER}`,
  ],
  ['acl list --allow-principal bob', `kafka acls --list --principal User:bob ${SERVER}`],
  ['-G g a b', 'consume a b --group g'],
  ['-P -t a -K: -l in.txt', 'produce a --key-separator : < in.txt'],
  ['produce a -K ~', 'produce a --key-separator=~'],
  [
    'produce a --format table --separator : -p 1',
    'produce a --format table --separator : --partition 1',
  ],
  ['topic consume a -o @1700000000 -e', 'consume a --since 1700000000000'],
  ['topics --delete --topic a.b', 'topics delete a.b'],
  ['kafka-acls.sh --list', `kafka acls --list ${SERVER}`],
  ['exec -it kafka /opt/kafka/bin/kafka-topics.sh --list', `kafka topics --list ${SERVER}`],
  ['start -d', 'start --detach'],
  ['start -d --memory', 'start --detach --memory'],
  ['start -d data -p 1:9092', 'start --data-dir data --port 1'],
  ['up -d kafka', 'start --detach'],
  [
    'run -d --name kafka -p 1:9092 -e KAFKA_NUM_PARTITIONS=3 apache/kafka:4.0.0',
    'start --detach --port 1 --set num.partitions=3',
  ],
  ['kafka-server-start.sh -daemon server.properties', 'start server.properties --detach'],
  ['down', 'stop'],
  ['tail -n 5 a', 'consume a --last 5'],
  ['produce a --key ann order.json', 'produce a --key ann --format values < order.json'],
  ['acl', `kafka acls --list ${SERVER}`],
  ['status -b h:1', 'ready --bootstrap-server h:1'],
  ['ps -a', 'status'],
  ['logs -f kafka', 'logs --follow'],
])('samsa %s is rejected with samsa %s', async (line, expected) => {
  const { code, out, error } = await rejection(line)
  expect({ code, out, corrected: correctedIn(error) }).toEqual({
    code: 2,
    out: '',
    corrected: `samsa ${expected}`,
  })
})

test.each([
  ['topic delete -r a', 'takes a pattern in --topic'],
  ['kafka-topics.sh --topic a', 'the options of kafka-topics.sh'],
  ['topic create a --dry', "'samsa topics create' has no option --dry"],
  ['topic add-partitions a --num 2', 'the new total'],
  ['consume a --timeout-ms 5', "'samsa kafka console-consumer' takes --timeout-ms"],
  ['-P -t a in.txt', 'Each line is one record'],
  ['topic consume a -f %o%e', 'the placeholders'],
  ['-C -t a -f %s -J', 'pass --format'],
  ['reset offset g --topic a --partition 0 --oldest', 'For a preview, pass --dry-run'],
  ['compose down -v', "'samsa stop'"],
  ['delete records a --offset 0=1', '--offset-json-file'],
  ['consume -b orders', '--from-beginning'],
  ['-P -t a -k ann -K :', 'Instead of -K, pass --key-separator'],
  ['run -e A=b -- npm test', 'Instead of -e, pass --env'],
  ['kafka-topics --list --zookeeper z:2181', '--bootstrap-server HOST:PORT'],
  ['up -e KAFKA_LISTENERS=PLAINTEXT://kafka:9092', 'Omit -e'],
])('samsa %s gets advice, but no whole command', async (line, advice) => {
  const { error } = await rejection(line)
  expect(error).toContain(advice)
  expect(correctedIn(error)).toBeUndefined()
})

test.each([
  ['consume a --form-beginning', /^[^\n]*Did you mean --from-beginning\?\n$/],
  ['consume a --max-bytes 5', /^[^\n]*consume\. Run 'samsa consume --help' for usage\.\n$/],
  ['start -x', /^[^\n]*start\. Run 'samsa start --help' for usage\.\n$/],
  ['cp', /^[^\n]*'cp'\. Run 'samsa --help' for a list of commands\.\n$/],
  ['produce a -k : --acks 7', /^[^\n]*expected all, 1 or 0\.\n$/],
  ['topics lst', /^[^\n]*Expected list, create, describe, alter or delete\.\n$/],
  ['log chek data', /^[^\n]*Expected dump, verify, index or repair\.\n$/],
])('samsa %s keeps its own error, without a far guess', async (line, expected) => {
  expect((await rejection(line)).error).toMatch(expected)
})

test('only the program in a corrected command gets the name under which it was started', async () => {
  const { error } = await rejection("produce a -K 'samsa start'", { program: 'npx samsa' })
  expect(correctedIn(error)).toMatch(/^npx samsa produce a --key-separator .samsa start.$/)
})

test('no spelling of a password is repeated', async () => {
  const secrets = [
    '-X sasl.password=hunter2',
    '-Xsasl.password=hunter2',
    '-X pass=hunter2',
    '-X sasl.password hunter2',
    '-X ssl.key.password=hunter2',
    '--password hunter2',
    '--password=hunter2',
    '--password -hunter2',
    '--password two hunter2',
    '--user ann:hunter2',
    '-u ann:hunter2',
    `--command-property 'sasl.jaas.config=a.PlainLoginModule required password="hunter2";'`,
    '--consumer-property sasl.jaas.config=a.PlainLoginModule required password="hunter2";',
    '--add-config SCRAM-SHA-256=[password=hunter2]',
    '--schema-registry https://ann:hunter2@registry',
    '--brokers ann:hunter2@kafka:9092',
    '-e KAFKA_SSL_KEY_PASSWORD=hunter2',
    '--set ssl.key.password=hunter2',
    "-H 'Authorization:Bearer hunter2'",
    '--hmac hunter2',
  ]
  const lines = [
    'topic create a',
    'topic consume a',
    '-P -t a',
    'group describe g',
    'topic list',
    'acl list',
    'config list',
    'up -d',
    'kafka-configs.sh --alter',
    'kafka-console-consumer --topic a',
    'kafka-delegation-tokens --renew',
  ]
  for (const line of lines) {
    for (const secret of secrets) {
      for (const typed of [`${line} ${secret}`, `${secret} ${line}`]) {
        const { code, error } = await rejection(typed)
        assert(code === 2 && !error.includes('hunter2'), `${typed}\n${error}`)
      }
    }
  }
})

describe('the table', () => {
  const LEADING = wordsOf(
    "'topic ls' 'topic create a' 'topic describe a' 'topic alter-config a' 'topic rm a' " +
      "'topic add-partitions a' 'topic produce a' 'topic consume a' 'read a' 'group list' " +
      "'group describe g' 'reset offset g' 'group seek g' 'group delete g' 'cluster info' " +
      "health 'config list' 'rpk config' 'acl list' 'acl create' acl ui 'cluster up' " +
      "'start cluster' 'cluster down' 'cluster ps' serve --detach up 'run apache/kafka' down rm " +
      "ps 'docker logs' attach version -v 'topic a' 'group g' 'run --rm' " +
      "-Q '-P -t a' 'tail a' 'config -b h:1' 'status -b h:1' 'acl --remove'",
  )
  const VALUES = wordsOf(
    '3 -1 -5 a a,b a=b a:b : json wide yaml all end start stored :end 3:end 0=5 PT1H a.properties ' +
      '1700000000 1700000000000 @1700000000 s@1700000000000 %v %k:%v WaitForAll WaitForLocal ' +
      'NoResponse acks=1 parse.key=true print.key=true print.offset=true key.separator=: ' +
      'auto.offset.reset=earliest group.id=g read_committed ReadUncommitted brokers=h:1 user=a ' +
      '%s %e %v{hex} a:0:-1 a:0:-2 a:0:5 ' +
      'isolation.level=read_committed 1:8081 1:8082 1:1883 1:9092 KAFKA_NUM_PARTITIONS=3',
  )

  async function assertParses([name, ...words]: readonly string[]) {
    if (name === '--version' || words.includes('--help')) return
    if (name === 'kafka') parseToolOptions((await TOOLS[words[0]!]!()).declaration, words.slice(1))
    else parseArguments(await COMMANDS.find((it) => it.name === name)!.declaration!(), words)
  }

  test.each(JOBS.filter(({ command }) => command).map((job, i) => [job.command, i, job] as const))(
    'every row of %s (job %i) yields a command that parses',
    async (command, _, job) => {
      const leading = LEADING.map(wordsOf).find((words) => {
        return findJob(withoutProgram(words))?.job === job
      })
      assert(leading, `No example selects ${job.spelling}`)
      const connects = /^(topics|groups|produce|consume) ?(?!--)/.test(command!)
      for (const row of [...(job.options ?? []), ...(connects ? CONNECTION : [])]) {
        const values = row.value ? VALUES.filter((value) => row.value!.test(value)) : [undefined]
        assert(values.length > 0, `No example is a value of ${row.names}: ${row.value}`)
        let wholeCommands = 0
        for (const name of row.names.split(' ')) {
          for (const value of values) {
            const option = value === undefined ? [name] : [name, value]
            const isImageLast = leading[0] === 'run'
            const typed = leading.toSpliced(isImageLast ? 1 : leading.length, 0, ...option)
            const found = await correctionOf(typed, { commands: COMMANDS, servers: 'h:1' })
            if (found?.words === undefined) continue
            await assertParses(found.words)
            wholeCommands++
          }
        }
        // A second topic or group is one too many for some commands.
        const mayBeUncertain = row.to === undefined || row.to === '$1' || command === 'run'
        assert(mayBeUncertain || wholeCommands > 0, `${row.names} is never corrected`)
      }
    },
  )
})

describe('a corrected command does what the user meant', () => {
  async function open(...set: string[]) {
    const terminal = await Terminal.open(...set)
    const follow = async (line: string, input = '') => {
      const { error } = await terminal.run(line)
      const corrected = correctedIn(error)
      assert(corrected, `${line}\n${error}`)
      const result = await terminal.paste(corrected, input)
      assert.equal(result.code, 0, `${corrected}\n${result.error}`)
      return result.out
    }
    return { terminal, follow }
  }

  test('for topics', async (context) => {
    skipWithout(context, 'shell')
    const { terminal, follow } = await open()
    await follow('topic create a -p 3 -r 1 -c retention.ms=60000')
    await follow('topics --create --topic b --partitions 2')
    await follow('create topic c')
    expect(await follow('get topics')).toBe('a\nb\nc\n')
    expect(await follow('-L -t a')).toMatch(/3 partitions[^]*retention\.ms=60000/)
    await follow('topic alter-config a --set cleanup.policy=compact --delete retention.ms')
    await follow('alter topic a -p 4')
    const described = await follow('topic describe a -a')
    expect(described).toMatch(/4 partitions[^]*cleanup\.policy=compact/)
    expect(described).not.toContain('retention.ms')
    await follow("topics --delete --topic '[ab]'")
    expect(await follow('kafka-topics.sh --list')).toBe('c\n')
    await follow('topic rm c')
    expect((await terminal.run('topics')).out).toBe('')
  })

  test('for records', async (context) => {
    skipWithout(context, 'shell')
    const { follow } = await open('num.partitions=2')
    await follow(`produce a -k ann -v 'it'\\''s $HOME; x' -H source:shop -p 1`)
    await follow('-P -t a -K: -p 1', 'bob:2\n')
    await follow("topic produce a -f '%k %v\\n' -p 1", 'eve 3\n')
    await follow('produce --topic a --property parse.key=true -p 1', 'joe\t4\n')
    expect(await follow("-C -t a -c 1 -f '%p %k %h %s\\n'")).toBe(
      "1 ann source=shop it's $HOME; x\n",
    )
    expect(await follow('consume a --tail 2 --print-keys')).toBe('eve\t3\njoe\t4\n')
    expect(await follow('-C -t a -p 1 -o 1 -e -K =')).toBe('bob=2\neve=3\njoe=4\n')
    expect(await follow("topic consume a -o -1 -f '%k:%v\\n'")).toBe('joe:4\n')
    expect(await follow('consume a -p 0 -e')).toBe('')
    await follow('produce b hello -k ann --partition 0')
    expect(await follow('consume b -f %k:%v --last 1')).toBe('ann:hello')
    expect(JSON.parse(await follow('consume a -b --max-messages 1 -o json')).key).toBe('ann')
  })

  test('for groups', async () => {
    const { terminal, follow } = await open()
    await terminal.run('produce a', '1\n2\n3\n')
    const lag = async () => JSON.parse(await follow('describe cg g -o json')).lag
    expect(await follow('-G g a -o beginning -e')).toBe('1\n2\n3\n')
    expect(await follow('group list')).toMatch(/^g /m)
    await follow('reset offset g --oldest --topic a')
    await follow('groups --reset-offsets --group g --to-earliest --all-topics')
    expect(await lag()).toBe(0)
    await follow('reset offset g --offset 1 --topic a --execute')
    expect(await lag()).toBe(2)
    await follow('group seek g --to start')
    expect(await lag()).toBe(3)
    await follow('groups --delete --group g')
    expect(await follow('get consumer-groups')).not.toMatch(/^g /m)
  })

  test('for the cluster, its configuration and its ACLs', async () => {
    const { follow } = await open(
      'num.partitions=7',
      'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users=User:ANONYMOUS',
    )
    expect(await follow('cluster info')).toMatch(/localhost +19092/)
    expect(await follow('cluster config get num.partitions')).toContain('num.partitions=7')
    await follow('cluster health')
    await follow('acl create --allow-principal bob --operation read,write --topic a')
    const acls = await follow('get acl')
    for (const operation of ['READ', 'WRITE']) {
      expect(acls).toContain(`principal=User:bob, host=*, operation=${operation}`)
    }
  })
})
