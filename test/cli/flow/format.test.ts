// Tests the output formats and the topic filter of `samsa flow`.
import { expect, test } from 'vitest'
import { onlyTopics } from '../../../src/cli/flow/command.ts'
import { flowMermaid } from '../../../src/cli/flow/mermaid.ts'
import { flowText } from '../../../src/cli/flow/text.ts'
import type { FlowReport } from '../../../src/telemetry/flow.ts'

function reportWith(name: string): FlowReport {
  const traffic = { topic: 'orders', records: 1200, recordsPerSecond: 2.54, lastAt: 1 }
  const client = { clientIds: [], software: null, isConnected: true, members: [], problems: [] }
  const problem = { kind: 'missing-topic', title: 'Missing', message: 'Gone.', fix: 'Create it.' }
  return {
    since: 0,
    at: 1,
    topics: [
      { name: 'orders', partitions: 3, offsets: 1200, problems: [] },
      { name: 'paid', partitions: 0, offsets: 0, problems: [{ ...problem, severity: 'warning' }] },
    ],
    clients: [
      { ...client, id: 'a', name, group: null, writes: [traffic], reads: [] },
      { ...client, id: 'b', name: 'b', group: 'b', writes: [], reads: [{ ...traffic, lag: 4 }] },
    ],
    groups: [],
    omittedGroups: 0,
    notes: [],
  }
}

test('lists the writers, readers and problems of each topic', () => {
  expect(flowText(reportWith('shop\n'))).toBe(`orders (3 partitions)
  written by  shop\\u000a: 1,200 records, 2.5/s
  read by     group b (manual assignment): 1,200 records, 2.5/s, lag 4

paid (does not exist)
  warning     Gone.
  fix         Create it.
`)
})

test.each([
  ['my-shop_1.a b', 'my-shop_1.a b'],
  ['"]<b>`#', '#34;#93;#60;b#62;#96;#35;'],
  ['_a_', '#95;a#95;'],
  ['direction TB', 'direction#32;TB'],
])('writes %s as text in Mermaid', (name, label) => {
  expect(flowMermaid(reportWith(name))).toContain(`  c0(["${label}"])\n  c0 --> t0\n`)
})

test('keeps only the named topics and their clients', () => {
  const report = reportWith('shop')
  expect(onlyTopics(report, ['paid'])).toMatchObject({ topics: [{ name: 'paid' }], clients: [] })
  expect(() => onlyTopics(report, ['order'])).toThrow('Did you mean orders?')
})

test('shows the topics of a named group', () => {
  const report = reportWith('shop')
  expect(onlyTopics(report, ['b'])).toEqual(onlyTopics(report, ['orders']))
  const idle = { ...report, clients: [{ ...report.clients[1]!, reads: [] }] }
  expect(() => onlyTopics(idle, ['b'])).toThrow('The flow has no topics for group b.')
})

test('prints each distinct fix of the notices once', () => {
  const notice = { kind: 'no-reader', severity: 'notice', title: '', message: 'Unread.' } as const
  const topics = ['Check it.', 'Check it.', 'Check it. Try b.'].map((fix, i) => {
    return { name: `t${i}`, partitions: 1, offsets: 0, problems: [{ ...notice, fix }] }
  })
  const text = flowText({ ...reportWith('shop'), topics })
  expect(text.match(/Check.*/g)).toEqual(['Check it.', 'Check it. Try b.'])
})
