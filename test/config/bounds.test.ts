import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { validateBrokerConfigs } from '../../src/config/dynamic.ts'
import { validateGroupConfigs } from '../../src/config/group.ts'
import { staticLayers } from '../../src/config/layers.ts'
import { type BrokerConfig, loadConfig } from '../../src/config/load.ts'
import { StartFailure } from '../../base/start-failure.ts'
import { validateTopicConfigs } from '../../src/config/topic.ts'

type Row = readonly [scope: string, name: string, taken: string, refused: string]

const golden = readFileSync(new URL('../golden/config-bounds.tsv', import.meta.url), 'utf8')
  .split('\n')
  .filter((line) => line !== '' && !line.startsWith('#'))
  .map((line) => line.split('\t') as unknown as Row)

const NODE = [
  'samsa.profile=kafka',
  'process.roles=broker,controller',
  'node.id=1',
  'controller.quorum.voters=1@localhost:9093',
  'controller.listener.names=CONTROLLER',
  'listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093',
]

function started(...settings: string[]): BrokerConfig | undefined {
  try {
    return loadConfig({ set: [...NODE, ...settings] })
  } catch (error) {
    if (error instanceof StartFailure) return undefined
    throw error
  }
}

const layers = staticLayers(started()!)

const takes: Record<string, (name: string, value: string) => boolean> = {
  broker: (name, value) => started(`${name}=${value}`) !== undefined,
  dynamic: (name, value) =>
    validateBrokerConfigs(layers, new Map([[name, value]]), true) === undefined,
  topic: (name, value) => validateTopicConfigs(layers, new Map([[name, value]])) === undefined,
  group: (name, value) => validateGroupConfigs(layers, new Map([[name, value]])) === undefined,
}

/** The known differences from Apache Kafka, with their reasons. */
const OTHERWISE: readonly (readonly [RegExp, string])[] = [
  [/^(group\.\w+\.assignors|metric\.reporters|config\.providers)=/, 'Samsa loads no Java classes'],
  [/^(inter\.broker\.listener\.name|security\.inter\.broker\.protocol)=/, 'no other broker is met'],
  [/^(controller\.quorum\.voters|node\.id|process\.roles)=/, 'rejectUnsupported checks these'],
  [/^(cordoned\.log\.dirs|group\.streams\.rack\.aware\.assignment\.tags)=/, 'these are not used'],
]

test('the golden file contains only rows, and no log output', () => {
  expect(golden.filter(([scope]) => !(scope in takes))).toEqual([])
})

test.each(Object.keys(takes))('%s keys accept the same values as in Apache Kafka', (scope) => {
  const differences: string[] = []
  for (const [, name, taken, rejected] of golden.filter((row) => row[0] === scope)) {
    const take = (value: string): boolean => takes[scope]!(name, value)
    for (const value of JSON.parse(taken) as string[]) {
      if (!take(value)) differences.push(`${name}=${value} is refused`)
    }
    for (const value of JSON.parse(rejected) as string[]) {
      if (take(value)) differences.push(`${name}=${value} is taken`)
    }
  }
  const isKnown = (difference: string): boolean =>
    OTHERWISE.some(([pattern]) => pattern.test(difference))
  expect(differences.filter((difference) => !isKnown(difference))).toEqual([])
})
