// Tests that every public name of a released version still exists and is still accepted. surface.ts
// generates the lists, which are stored next to each release's data directories.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { describe, expect, test } from 'vitest'
import { CreateTopics } from '../../protocol/api/19-create-topics.ts'
import { IncrementalAlterConfigs } from '../../protocol/api/44-incremental-alter-configs.ts'
import { loadConfig } from '../../src/config/load.ts'
import { RESOURCE_GROUP } from '../../src/broker/controller/image.ts'
import { BrokerHarness } from '../support/broker-harness.ts'
import { newTopic } from '../support/requests.ts'
import { surface, type Surface } from './surface.ts'

const SET = 0

const here = import.meta.dirname
const releases = readdirSync(here).filter((name) =>
  existsSync(path.join(here, name, 'surface.json')),
)

test('every release has a list of its public names', () => {
  expect(releases).toEqual(
    expect.arrayContaining([
      '5f1cce0',
      '9b417b4',
      'cef1a64',
      '5858dbb',
      'dd37133',
      '9f0bcf9e',
      '67f899a0',
      'e3fb0cb1',
      'a6a0a412',
      '6f18e020',
      'aa8a4389',
    ]),
  )
})

describe.each(releases)('the public interface of release %s', (release) => {
  const text = readFileSync(path.join(here, release, 'surface.json'), 'utf8')
  const then = JSON.parse(text) as Surface

  test('keeps its exports', async () => {
    expect((await surface()).exports).toMatchObject(then.exports)
  })

  test('keeps its messages, with the same fields and at least the same versions', async () => {
    const { messages } = await surface()
    const missing = Object.entries(then.messages).flatMap(([name, { versions, fields }]) => {
      const now = messages[name]
      if (now === undefined) return [name]
      const [[least, most], [min, max]] = [range(versions), range(now.versions)]
      const lost = min! > least! || max! < most! ? [`${name} ${versions}`] : []
      const there = new Set(now.fields)
      return [...lost, ...fields.filter((field) => !there.has(field)).map((f) => `${name}.${f}`)]
    })
    expect(missing).toEqual([])
  })

  test('keeps its commands and their flags', async () => {
    const now = (await surface()).commands
    for (const [command, flags] of Object.entries(then.commands)) {
      expect((now[command] ?? []).map(withoutLabel)).toEqual(
        expect.arrayContaining(flags.map(withoutLabel)),
      )
    }
  })

  test.skipIf(then.tools === undefined)('keeps its Kafka tools and their options', async () => {
    const { tools, scripts } = await surface()
    for (const [tool, options] of Object.entries(then.tools)) {
      expect([tool, tools[tool]]).toEqual([tool, expect.arrayContaining(options)])
    }
    expect(scripts).toEqual(expect.arrayContaining(then.scripts))
  })

  test.skipIf(then.routes === undefined)(
    'keeps its routes with their request and response fields',
    async () => {
      const { routes } = await surface()
      for (const [route, { query, body, answer }] of Object.entries(then.routes)) {
        const all = { query, body, answer }
        const held = Object.entries(all).map(([part, names]) => [
          part,
          expect.arrayContaining(names),
        ])
        expect([route, routes[route]]).toEqual([
          route,
          expect.objectContaining(Object.fromEntries(held)),
        ])
      }
    },
  )

  test('keeps its broker configs, which still accept their old defaults', () => {
    // The default of broker.id, -1, means that node.id applies, and cannot be set explicitly.
    const keys = set(then.keys.broker).filter(([key]) => key !== 'broker.id')
    const refused = keys.filter(([key, value]) => {
      const { warnings } = loadConfig({ set: [`${key}=${value}`], strict: true })
      return warnings.some((warning) => !/deprecated/.test(warning))
    })
    expect(refused).toEqual([])
  })

  test('keeps its topic and group configs, which still accept their old defaults', async () => {
    const link = (await BrokerHarness.start()).link()
    const topics = set(then.keys.topic).map(([key, value], i) =>
      newTopic(`t${i}`, 1, { [key]: value }),
    )
    const made = link.ask(CreateTopics, 7, { topics, timeoutMs: 1000 })
    expect(made.topics.filter(({ errorCode }) => errorCode !== 0)).toEqual([])
    const resources = set(then.keys.group).map(([name, value], i) => ({
      resourceType: RESOURCE_GROUP,
      resourceName: `g${i}`,
      configs: [{ name, configOperation: SET, value }],
    }))
    const altered = link.ask(IncrementalAlterConfigs, 1, { resources, validateOnly: false })
    expect(altered.responses.filter(({ errorCode }) => errorCode !== 0)).toEqual([])
  })
})

/** Parses a version range such as '3-13' or '1'. */
function range(versions: string): number[] {
  const [min, max = min] = versions.split('-').map(Number)
  return [min!, max!]
}

/**
 * Removes the placeholder name from a flag. Only whether the flag takes a value matters for
 * compatibility.
 */
function withoutLabel(flag: string): string {
  return flag.replace(/(--\S+) \S+$/, '$1 VALUE')
}

function set(keys: Record<string, string | null>): [string, string][] {
  return Object.entries(keys).filter((entry): entry is [string, string] => entry[1] !== null)
}
