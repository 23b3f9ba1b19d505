import { expect, test } from 'vitest'
import {
  levelAtStart,
  levelOfRelease,
  nameOfLevel,
} from '../../../src/broker/controller/releases.ts'

// From Apache Kafka's MetadataVersion.
test.each([
  ['3.3', 7],
  ['3.3-IV3', 7],
  ['3.4', 8],
  ['3.4-IV0', 8],
  ['3.5', 11],
  ['3.5-IV0', 9],
  ['3.5-IV1', 10],
  ['3.5-IV2', 11],
  ['3.6', 14],
  ['3.6-IV0', 12],
  ['3.6-IV1', 13],
  ['3.6-IV2', 14],
  ['3.7', 19],
  ['3.7.2', 19],
  ['3.7-IV0', 15],
  ['3.7-IV1', 16],
  ['3.7-IV2', 17],
  ['3.7-IV3', 18],
  ['3.7-IV4', 19],
  ['3.8', 20],
  ['3.8-IV0', 20],
  ['3.9', 21],
  ['3.9.2', 21],
  ['3.9-IV0', 21],
  ['4.0', 25],
  ['4.0-IV0', 22],
  ['4.0.x', 25],
  ['4.1', 27],
  ['4.2', 29],
  ['4.3.1', 30],
  ['4.4', 33],
  ['4.4-IV0', 31],
  ['4.4-IV1', 32],
  ['4.5-IV0', 34],
] as const)('release %s is metadata.version %i', (release, level) => {
  expect(levelOfRelease(release)).toBe(level)
  expect(nameOfLevel(level)!.startsWith(release.slice(0, 3))).toBe(true)
})

test.each([
  '3.2',
  '3.3-IV2',
  '3.5-IV3',
  '3.10',
  '3',
  '',
  '4',
  '4.',
  '4.4.',
  '4.5',
  '4.4-',
  '4.4-IV',
])("'%s' is not a supported release", (release) => {
  expect(levelOfRelease(release)).toBeUndefined()
})

// Taken from the features of Apache Kafka 4.4.0, with the metadata.version at which each level
// starts.
test.each([
  ['kraft.version', { 20: 0, 21: 1, 33: 1 }],
  ['transaction.version', { 7: 0, 23: 0, 24: 2, 33: 2 }],
  ['group.version', { 21: 0, 22: 1 }],
  ['eligible.leader.replicas.version', { 25: 0, 26: 1 }],
  ['share.version', { 27: 0, 28: 1, 30: 1, 31: 2 }],
  ['streams.version', { 28: 0, 29: 1 }],
])('a new cluster starts %s at the default level for its release', (feature, levels) => {
  const found = Object.keys(levels).map((release) => [
    release,
    levelAtStart(feature, Number(release)),
  ])
  expect(Object.fromEntries(found)).toEqual(levels)
})
