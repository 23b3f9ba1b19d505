// The commands for topics, groups and transactions, and the reports about a broker's clients.
import {
  broker,
  countOf,
  emptyTopics,
  manyGroups,
  manyMembers,
  manyPartitions,
  manyTopics,
  manyTransactions,
  namesOf,
} from './set-ups.ts'
import type { Expected, SetUp, Shape, Stage } from './stage.ts'

export function adminShapes(stage: Stage): Shape[] {
  const n = countOf(stage)
  const all = (prefix: string): string => namesOf(stage, prefix).join(' ')
  /** Returns a function for the rows that share a size and a state. */
  const on =
    (unit: string | undefined, ...given: SetUp[]) =>
    (name: string, line: string, expected: Expected): Shape =>
      stage.command(name, unit && `${n} ${unit}`, given, `${line} -b ${stage.servers}`, expected)
  const topics = on('topics', manyTopics)
  const newTopics = on('topics', emptyTopics('new'))
  const partitions = on('partitions', manyPartitions)
  const groups = on('groups', manyGroups)
  const transactions = on('transactions', manyTransactions)
  const members = on('members', manyMembers)
  const complete = (name: string, given: SetUp, words: string): Shape => {
    const line = `__complete zsh ${name} -b ${stage.servers} ${words}`
    return stage.command(`completion of ${name}`, `${n} ${name}`, [given], line, n)
  }
  const kcat = { program: 'kcat' }
  return [
    on(undefined, broker)('ready', 'ready', 0),
    topics('topics list', 'topics list', n),
    stage.command('kcat -L', `${n} topics`, [manyTopics], `-L -b ${stage.servers}`, n, kcat),
    topics('topics describe, all', 'topics describe', 2 * n),
    complete('topics', manyTopics, 'describe topic'),
    topics('groups describe, many topics', 'groups describe of-topics', n),
    topics('groups reset, many topics', 'groups reset of-topics --to-latest', n),
    topics('groups reset --to-time, many topics', 'groups reset of-topics --to-time 1h', n),
    topics('flow', 'flow', /topic/),
    topics('flow --json', 'flow --json', /topic-99/),
    topics('flow --mermaid', 'flow --mermaid', /flowchart/),
    topics('findings', 'findings', 0),
    topics('topics alter --config', `topics alter ${all('topic')} --config retention.ms=-1`, n),
    topics('topics empty', `topics empty ${all('topic')}`, n),
    on('topics', broker)('topics create', `topics create ${all('new')}`, n),
    newTopics('topics alter --partitions', `topics alter ${all('new')} --partitions 2`, n),
    newTopics('topics delete', `topics delete ${all('new')}`, n),
    partitions('topics describe, many partitions', 'topics describe wide', n),
    partitions('groups describe, many partitions', 'groups describe of-partitions', n),
    partitions('groups reset, many partitions', 'groups reset of-partitions --shift-by 1', n),
    partitions('topics empty, many partitions', 'topics empty wide', 1),
    on('partitions', broker)('topics create --partitions', `topics create w --partitions ${n}`, 1),
    groups('groups list', 'groups list', n),
    groups('groups list --json', 'groups list --json', n),
    complete('groups', manyGroups, 'describe group'),
    groups('groups describe, many groups', `groups describe ${all('group')}`, n),
    groups('groups reset, many groups', `groups reset ${all('group')} --to-latest`, n),
    groups('flow, many groups', 'flow', /orders/),
    groups('findings --json, many groups', 'findings --json', 1),
    groups('groups delete', `groups delete ${all('group')}`, n),
    members('groups describe, many members', 'groups describe crowd', n),
    members('flow, many members', 'flow', /wide/),
    transactions('transactions list', 'transactions list', n),
    transactions('transactions describe', `transactions describe ${all('txn')}`, n),
    transactions('transactions abort', `transactions abort ${all('txn')}`, n),
  ]
}
