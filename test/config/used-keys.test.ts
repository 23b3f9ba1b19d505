import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { brokerKeys, groupKeys, topicKeys } from '../../src/config/keys/index.ts'
import type { Key, KeyTable } from '../../src/config/keys/key.ts'

const root = path.resolve(import.meta.dirname, '../../src')
// Files that name keys without acting on them: tables, defaults, rules for what may be set, tools that
// ask a broker to set them, and the reader of a client's properties, some of which have the same names.
const NOT_USE =
  /^(config\/(keys\/.*|profile|rules|dynamic|group|topic|describe)|cli\/(config|kafka-tools)\/.*|security\/client-security)\.ts$/
// The broker and the commands that start it. Clients, tools and the lab name keys only to set them.
const OF_BROKER = /^(broker\/|config\/|net\/|security\/|cli\/(start\/|shared\/port-token))/
// These translate environment variables into keys.
const SETS_KEYS = /^config\/(environment|image-security)\.ts$/

function sources(): string[] {
  const names = readdirSync(root, { recursive: true, encoding: 'utf8' })
  return names
    .map((name) => name.replaceAll(path.sep, '/'))
    .filter((name) => name.endsWith('.ts') && !NOT_USE.test(name))
}

/** For each source file of the broker, the strings in its code that could be keys or values. */
const literalsByFile = sources()
  .filter((name) => OF_BROKER.test(name) && !SETS_KEYS.test(name))
  .map((name) => {
    const code = readFileSync(path.join(root, name), 'utf8').replaceAll(/^\s*(\/\/|\/?\*).*$/gm, '')
    // The name of a member is a value for somebody else: the settings of an internal topic.
    return new Set(Array.from(code.matchAll(/'([a-z][a-z0-9._]+)'(?!:)/g), (match) => match[1]!))
  })
const named = new Set(literalsByFile.flatMap((literals) => [...literals]))

/** A broker key is also used through the topic or group key that falls back to it, or that it bounds. */
function isUsed(name: string): boolean {
  if (named.has(name)) return true
  const [, kind, rest] = /^group\.(\w+)\.(?:min|max)\.(.+)$/.exec(name) ?? []
  if (named.has(`${kind}.${rest}`) || named.has(`${kind}.num.${rest}`)) return true
  return [...Object.entries(topicKeys as KeyTable), ...Object.entries(groupKeys as KeyTable)].some(
    ([resource, key]) => named.has(resource) && key.from?.some((one) => one.name === name),
  )
}

test.each([
  ['broker', brokerKeys as KeyTable],
  ['topic', topicKeys as KeyTable],
  ['group', groupKeys as KeyTable],
])('a %s key says `used: false` exactly when nothing in src acts on it', (_, table) => {
  const keys: [string, Key][] = Object.entries(table)
  const promised = keys.filter(([name, key]) => key.used && !isUsed(name)).map(([name]) => name)
  const denied = keys.filter(([name, key]) => !key.used && isUsed(name)).map(([name]) => name)
  expect({ 'used by nothing': promised, 'used after all': denied }).toEqual({
    'used by nothing': [],
    'used after all': [],
  })
})

/** Elements that a list accepts and that have no effect, as in Apache Kafka. */
const WITHOUT_EFFECT = [
  // Cannot be left out.
  'group.coordinator.rebalance.protocols=classic',
  // The feature share.version decides.
  'group.coordinator.rebalance.protocols=share',
]

test('each element that a used list accepts is looked for where the list is read', () => {
  const keys = [brokerKeys, topicKeys, groupKeys].flatMap((table) =>
    Object.entries(table as KeyTable),
  )
  const ignored = keys
    .filter(([name, key]) => key.used && key.kind === 'list' && named.has(name))
    .flatMap(([name, { oneOf, anyCaseOf }]) =>
      (oneOf ?? anyCaseOf ?? [])
        .filter((value) => !literalsByFile.some((file) => file.has(name) && file.has(value)))
        .map((value) => `${name}=${value}`),
    )
  expect(ignored).toEqual(WITHOUT_EFFECT)
})

test('a broker key that may be altered is read as it is now, never as it was at the start', () => {
  const found: string[] = []
  for (const name of sources()) {
    const text = readFileSync(path.join(root, name), 'utf8')
    for (const [, literal] of text.matchAll(/\bconfig\.get\(\s*'([a-z0-9._]+)'/g)) {
      const key = (brokerKeys as KeyTable)[literal!]
      if (key !== undefined && key.dynamic !== 'read-only') found.push(`${name}: ${literal}`)
    }
  }
  expect(found).toEqual([])
})
