// The kafka-*.sh scripts for administration. Those that read or write records are in records.ts.
import {
  broker,
  countOf,
  emptyTopics,
  manyAcls,
  manyGroups,
  manyMembers,
  manyPartitions,
  manyShareGroups,
  manyTopics,
  namesOf,
} from './set-ups.ts'
import type { Expected, SetUp, Shape, Stage } from './stage.ts'

export function scriptShapes(stage: Stage): Shape[] {
  const n = countOf(stage)
  /** Returns a function for the rows that share a size and a state. `more` is not in the name. */
  const on =
    (unit: string | undefined, ...given: SetUp[]) =>
    (words: string, expected: Expected, more = ''): Shape => {
      const [tool, ...rest] = `${words} ${more}`.trim().split(' ')
      // The subcommand of kafka-cluster.sh precedes the address.
      const address = ['--bootstrap-server', stage.servers]
      const line = [
        'kafka',
        tool,
        ...(tool === 'cluster' ? [...rest, ...address] : [...address, ...rest]),
      ]
      const name = `kafka-${words}${unit === undefined ? '' : `, ${unit}`}`
      return stage.command(name, unit && `${n} ${unit}`, given, line.join(' '), expected)
    }
  const fixed = on(undefined, broker)
  const topics = on('topics', manyTopics)
  const newTopics = on('topics', emptyTopics('new'))
  const partitions = on('partitions', manyPartitions)
  const groups = on('groups', manyGroups)
  const shareGroups = on('groups', manyShareGroups)
  const members = on('members', manyMembers)
  const acls = on('ACLs', manyAcls)
  const each = (option: string, prefix: string): string =>
    namesOf(stage, prefix)
      .map((name) => `${option} ${name}`)
      .join(' ')
  const json = (name: string, content: object): string =>
    stage.write(name, JSON.stringify({ version: 1, ...content }))
  const places = namesOf(stage, 'topic').map((topic) => ({ topic, partition: 0 }))
  const moved = json('moved.json', { topics: places.map(({ topic }) => ({ topic })) })
  const plan = json('plan.json', { partitions: places.map((one) => ({ ...one, replicas: [1] })) })
  const ends = json('ends.json', { partitions: places.map((one) => ({ ...one, offset: 1 })) })
  const csv = stage.write('offsets.csv', places.map(({ topic }) => `${topic},0,0\n`).join(''))
  const reset = '--all-topics --to-latest --execute'
  return [
    fixed('broker-api-versions', /Produce/),
    fixed('cluster cluster-id', /Cluster ID/),
    fixed('features describe', /metadata.version/),
    fixed('metadata-quorum describe --status', /LeaderId/),
    fixed('client-metrics --list', 0),
    fixed('streams-groups --list', 0),
    fixed('configs --describe --all', /num.partitions/, '--entity-type brokers --entity-name 1'),
    topics('topics --list', n),
    topics('topics --describe', 2 * n),
    topics('configs --describe', n, '--entity-type topics'),
    topics('configs --describe --all', 10 * n, '--entity-type topics'),
    topics('get-offsets', n),
    topics('log-dirs --describe', /topic-99/),
    topics('leader-election', 0, '--election-type preferred --all-topic-partitions'),
    topics(
      'reassign-partitions --generate',
      /topic-99/,
      `--topics-to-move-json-file ${moved} --broker-list 1`,
    ),
    topics('reassign-partitions --execute', /Successfully/, `--reassignment-json-file ${plan}`),
    topics('reassign-partitions --verify', n, `--reassignment-json-file ${plan}`),
    topics('consumer-groups --describe', n, '--group of-topics'),
    topics('consumer-groups --reset-offsets', n, `--group of-topics ${reset}`),
    topics('consumer-groups --reset-offsets --from-file', n, `${csv} --group of-topics --execute`),
    topics('consumer-groups --delete-offsets', n, `--group of-topics ${each('--topic', 'topic')}`),
    topics('delete-records', n, `--offset-json-file ${ends}`),
    newTopics('topics --alter', 0, '--topic new-.* --partitions 2'),
    newTopics('topics --delete', 0, '--topic new-.*'),
    partitions('topics --describe', n, '--topic wide'),
    partitions('get-offsets', n, '--topic wide'),
    partitions('consumer-groups --describe', n, '--group of-partitions'),
    partitions('consumer-groups --reset-offsets', n, `--group of-partitions ${reset}`),
    groups('groups --list', n),
    groups('consumer-groups --list --state', n),
    groups('consumer-groups --describe', n, '--all-groups'),
    groups('consumer-groups --describe --state', n, '--all-groups'),
    groups('consumer-groups --reset-offsets', n, `${each('--group', 'group')} ${reset}`),
    groups('consumer-groups --delete', /successful/, each('--group', 'group')),
    shareGroups('share-groups --list', n),
    shareGroups('share-groups --describe', n, '--all-groups'),
    shareGroups('share-groups --delete', /successful/, '--all-groups'),
    members('consumer-groups --describe --members', n, '--group crowd --verbose'),
    acls('acls --list', n),
    acls(
      'acls --add',
      n,
      `--allow-principal User:bob --operation Read ${each('--topic', 'topic')}`,
    ),
    acls('acls --remove', 0, `--force ${each('--topic', 'topic')}`),
  ]
}
