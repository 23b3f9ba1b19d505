// What a release promises to programs, as data: exports, messages, commands and tools with their
// options, routes of the control port, configuration keys. Types are in a program beside the list:
// the compiler knows them. Run at the commit of a release it prints the list to keep:
//
//   npx tsx test/release/surface.ts > test/release/COMMIT/surface.json
import { readdirSync } from 'node:fs'
import path from 'node:path'
import * as samsa from '../../src/index.ts'
import * as protocol from '../../protocol/index.ts'
import * as storage from '../../storage/index.ts'
import * as streams from '../../src/addons/streams/index.ts'
import * as testing from '../../src/testing/index.ts'
import * as jest from '../../src/testing/jest.ts'
import * as node from '../../src/testing/node.ts'
import { ruleSchema, routes } from '../../src/testing/control-routes.ts'
import { runCommand } from '../../src/cli/commands.ts'
import { brokerKeys, groupKeys, topicKeys } from '../../src/config/keys/index.ts'
import { fakeContext } from '../cli/fake-context.ts'

export interface Surface {
  /** By entry of package.json: names and what `typeof` says. */
  readonly exports: Record<string, Record<string, string>>
  /** By name: versions, and the paths of all fields. */
  readonly messages: Record<string, { versions: string; fields: string[] }>
  /** Flags and actions as --help prints them, without their explanation. */
  readonly commands: Record<string, string[]>
  /** The same of `samsa kafka TOOL`. */
  readonly tools: Record<string, string[]>
  /** Files in bin/ that people call. */
  readonly scripts: string[]
  /** Of the control port, by method and path: what can be asked, and what is answered. */
  readonly routes: Record<string, { query: string[]; body: string[]; answer: string[] }>
  /** Names and defaults. */
  readonly keys: Record<'broker' | 'topic' | 'group', Record<string, string | null>>
}

export async function surface(): Promise<Surface> {
  return {
    exports: {
      samsa: kinds(samsa),
      'samsa/protocol': kinds(protocol),
      'samsa/storage': kinds(storage),
      'samsa/streams': kinds(streams),
      'samsa/testing': kinds(testing),
      'samsa/testing/jest': kinds(jest),
      'samsa/testing/node': kinds(node),
    },
    messages: Object.fromEntries(
      protocol.protocolTables().map(({ name, validVersions, fields }) => {
        return [name, { versions: validVersions, fields: paths(fields) }]
      }),
    ),
    commands: await commands(),
    tools: await tools(),
    scripts: readdirSync(path.resolve(import.meta.dirname, '../../bin')).filter((name) =>
      /^samsa$|\.sh$/.test(name),
    ),
    routes: Object.fromEntries(
      routes.map(({ method, path, query, body, answer }) => [
        `${method} ${path}`,
        { query: Object.keys(query ?? {}), body: fieldsOf(body), answer: fieldsOf(answer) },
      ]),
    ),
    keys: { broker: defaults(brokerKeys), topic: defaults(topicKeys), group: defaults(groupKeys) },
  }
}

function kinds(entry: object): Record<string, string> {
  return Object.fromEntries(Object.entries(entry).map(([name, value]) => [name, typeof value]))
}

function paths(fields: readonly protocol.FieldTable[], before = ''): string[] {
  return fields.flatMap(({ name, fields: inner }) => [
    before + name,
    ...paths(inner ?? [], `${before + name}.`),
  ])
}

function defaults(
  keys: Record<string, { readonly defaultValue: string | null }>,
): Record<string, string | null> {
  return Object.fromEntries(Object.entries(keys).map(([name, key]) => [name, key.defaultValue]))
}

/** Paths of all properties of a JSON schema. */
function fieldsOf(schema: unknown, before = ''): string[] {
  if (typeof schema !== 'object' || schema === null) return []
  const { $ref, oneOf = [], items, properties = {} } = schema as Record<string, never>
  if ($ref !== undefined) return fieldsOf(ruleSchema, before)
  const inner = [items, ...(oneOf as unknown[])].flatMap((one) => fieldsOf(one, before))
  const own = Object.entries(properties).flatMap(([name, field]) => [
    before + name,
    ...fieldsOf(field, `${before + name}.`),
  ])
  return [...new Set([...own, ...inner])]
}

async function commands(): Promise<Record<string, string[]>> {
  const names = [...(await printed(['--help'])).matchAll(/^ {2}([a-z-]+) {2,}[A-Z]/gm)]
  const found: Record<string, string[]> = {}
  for (const [, name] of names) {
    const help = await printed([name!, '--help'])
    // A long one has its explanation in the next line.
    // An operand that may be left out takes nothing from those who leave it out.
    const flags =
      /^ {2}((?:-\w, )?--[a-z-]+(?: \S+)?|[a-z-]+(?: [A-Z]+)?)(?: \[[A-Z.]+\])?(?: {2,}|$)/gm
    found[name!] = [...help.matchAll(flags)].map(([, flag]) => flag!)
  }
  return found
}

async function tools(): Promise<Record<string, string[]>> {
  const found: Record<string, string[]> = {}
  for (const [, name] of (await printed(['kafka'])).matchAll(/^ {2}([a-z-]+)$/gm)) {
    const help = await printed(['kafka', name!, '--help'])
    const flags = help.matchAll(/^(--[a-z-]+(?: \S+)?)(?: {2,}|$)/gm)
    found[name!] = [...flags].map(([, flag]) => flag!)
  }
  return found
}

async function printed(words: readonly string[]): Promise<string> {
  const context = fakeContext()
  await runCommand(context, words)
  return context.printed.out + context.printed.error
}

if (process.argv[1] === import.meta.filename) {
  process.stdout.write(`${JSON.stringify(await surface(), null, 1)}\n`)
}
