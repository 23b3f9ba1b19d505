// `metadata` and `ruleSet` of a schema: read, checked and merged. The registry only keeps them;
// serializers run the rules. Every object is built with its fields in one order, so equal ones
// have equal JSON.
import type { JsonObject } from '../../net/rest/exchange.ts'
import { listOf, mapOf, object, oneOf, optional, text, truth, unlessEmpty } from './fields.ts'
import { refusal } from './refusals.ts'

export interface Metadata {
  readonly tags?: Readonly<Record<string, readonly string[]>> | undefined
  readonly properties?: Readonly<Record<string, string>> | undefined
  readonly sensitive?: readonly string[] | undefined
}

export type Rule = ReturnType<typeof readRule>

export interface RuleSet {
  readonly migrationRules?: readonly Rule[] | undefined
  readonly domainRules?: readonly Rule[] | undefined
  readonly encodingRules?: readonly Rule[] | undefined
  readonly enableAt?: string | undefined
}

const MIGRATION_MODES = ['UPGRADE', 'DOWNGRADE', 'UPDOWN'] as const
const RECORD_MODES = ['WRITE', 'READ', 'WRITEREAD'] as const
const RULE_LISTS = ['migrationRules', 'domainRules', 'encodingRules'] as const
/** The property in which a schema that was registered with a version number has it. */
const VERSION_PROPERTY = 'confluent:version'
/** Characters of JSON. They are sorted and compared on the event loop, which a broker may share. */
const MOST_CONTRACT_LENGTH = 128 * 1024

/** Of the metadata and rules of a request, before they are read. Throws RestError. */
export function checkContractSize(...parts: unknown[]): void {
  try {
    if (JSON.stringify(parts).length <= MOST_CONTRACT_LENGTH) return
  } catch {
    // They are nested more deeply than the stack allows.
  }
  const limit = `${MOST_CONTRACT_LENGTH} characters of JSON`
  throw refusal('schemaTooLarge', `Metadata and rules are over ${limit}.`)
}

function textSet(value: unknown, name: string): string[] {
  return [...new Set(listOf(text)(value, name))].sort()
}

/** Throws RestError. */
export function readMetadata(value: unknown, name: string): Metadata {
  const from = object(value, name)
  return {
    tags: unlessEmpty(optional(from, 'tags', mapOf(textSet))),
    properties: unlessEmpty(optional(from, 'properties', mapOf(text))),
    sensitive: unlessEmpty(optional(from, 'sensitive', textSet)),
  }
}

/** Throws RestError. */
export function readRuleSet(value: unknown, name: string): RuleSet {
  const from = object(value, name)
  const rules = (list: string): Rule[] | undefined =>
    unlessEmpty(optional(from, list, listOf(object))?.map(readRule))
  return {
    migrationRules: rules('migrationRules'),
    domainRules: rules('domainRules'),
    encodingRules: rules('encodingRules'),
    enableAt: optional(from, 'enableAt', text),
  }
}

function readRule(from: JsonObject) {
  const words = (name: string): string | undefined => optional(from, name, text) || undefined
  return {
    name: words('name'),
    doc: words('doc'),
    kind: optional(from, 'kind', oneOf(['TRANSFORM', 'CONDITION'])) ?? 'TRANSFORM',
    mode: optional(from, 'mode', oneOf([...MIGRATION_MODES, ...RECORD_MODES])) ?? 'WRITEREAD',
    type: words('type'),
    tags: unlessEmpty(optional(from, 'tags', textSet)),
    params: unlessEmpty(optional(from, 'params', mapOf(text))),
    expr: words('expr'),
    onSuccess: words('onSuccess'),
    onFailure: words('onFailure'),
    disabled: optional(from, 'disabled', truth) ?? false,
  }
}

export function rulesOf(ruleSet: RuleSet | undefined): Rule[] {
  return RULE_LISTS.flatMap((list) => ruleSet?.[list] ?? [])
}

/** Throws RestError. */
export function checkRuleSet(ruleSet: RuleSet | undefined): void {
  const names = new Set<string>()
  for (const list of RULE_LISTS) {
    const modes: readonly string[] = list === 'migrationRules' ? MIGRATION_MODES : RECORD_MODES
    for (const { name = '', type, mode } of ruleSet?.[list] ?? []) {
      const refuse = (why: string): never => {
        throw refusal('invalidRuleSet', `The rule '${name.slice(0, 100)}' of ${list} ${why}.`)
      }
      if (!/^[\p{L}_][\p{L}\p{Nd}_-]{0,63}$/u.test(name)) {
        refuse('needs a name of up to 64 letters, digits, _ and -, with a letter or _ first')
      }
      if (names.has(name)) refuse('has the name of another rule')
      if (type === undefined) refuse('has no type')
      if (!modes.includes(mode)) refuse(`has the mode ${mode}: allowed are ${modes.join(', ')}`)
      names.add(name)
    }
  }
}

/** Later ones win, entry by entry. */
export function mergedMetadata(...layers: (Metadata | undefined)[]): Metadata | undefined {
  const given = layers.filter((layer) => layer !== undefined)
  if (given.length < 2) return given[0]
  const entries = (name: 'tags' | 'properties'): object =>
    Object.fromEntries(given.flatMap((layer) => Object.entries<unknown>(layer[name] ?? {})))
  const sensitive = given.flatMap((layer) => layer.sensitive ?? [])
  return readMetadata({ tags: entries('tags'), properties: entries('properties'), sensitive }, '')
}

/** A later rule takes the place of an earlier one of its name. */
export function mergedRuleSets(...layers: (RuleSet | undefined)[]): RuleSet | undefined {
  const given = layers.filter((layer) => layer !== undefined)
  if (given.length < 2) return given[0]
  const rules = (list: (typeof RULE_LISTS)[number]): Rule[] | undefined => {
    const byName = new Map<string | undefined, Rule>()
    for (const rule of given.flatMap((layer) => layer[list] ?? [])) {
      byName.delete(rule.name)
      byName.set(rule.name, rule)
    }
    return unlessEmpty([...byName.values()])
  }
  return {
    migrationRules: rules('migrationRules'),
    domainRules: rules('domainRules'),
    encodingRules: rules('encodingRules'),
    enableAt: given.findLast(({ enableAt }) => enableAt !== undefined)?.enableAt,
  }
}

export function versionIn(metadata: Metadata | undefined): string | undefined {
  return metadata?.properties?.[VERSION_PROPERTY]
}

/** With undefined the property is removed. */
export function withVersion(metadata: Metadata | undefined, version: number | undefined): Metadata {
  const others = Object.entries(metadata?.properties ?? {}).filter(
    ([key]) => key !== VERSION_PROPERTY,
  )
  const own = version === undefined ? [] : [[VERSION_PROPERTY, String(version)]]
  return readMetadata({ ...metadata, properties: Object.fromEntries([...others, ...own]) }, '')
}
