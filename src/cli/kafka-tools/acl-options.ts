// Translates the options of kafka-acls into resources and ACL entries.
import {
  OPERATIONS,
  OPERATIONS_ON,
  PATTERN_TYPES,
  type RESOURCE_TYPES,
} from '../../../protocol/acls.ts'
import { type ToolOptions, ToolFailure } from './options.ts'
import { principalsOf, principalText } from './principals.ts'

type ResourceType = (typeof RESOURCE_TYPES)[number]
type PatternType = (typeof PATTERN_TYPES)[number]
type Operation = (typeof OPERATIONS)[number]

export interface Resource {
  readonly type: ResourceType
  readonly name: string
  readonly pattern: PatternType
}

export interface Entry {
  readonly principal: string
  readonly host: string
  readonly operation: Operation
  readonly permission: 'ALLOW' | 'DENY'
}

export interface AclsOf {
  readonly resource: Resource
  /** Empty if the command line names resources but no principals. */
  readonly entries: readonly Entry[]
}

const CLUSTER: Resource = { type: 'CLUSTER', name: 'kafka-cluster', pattern: 'LITERAL' }

/** Returns the value of --resource-pattern-type. Throws ToolFailure if it is invalid. */
export function patternTypeOf(options: ToolOptions): PatternType {
  const text = options.one('resource-pattern-type') ?? 'literal'
  const type = PATTERN_TYPES.find((name) => name === text.toUpperCase())
  if (type !== undefined && type !== 'UNKNOWN') return type
  throw new ToolFailure(
    `Cannot parse argument '${text}' of option resource-pattern-type: expected any, match, ` +
      'literal or prefixed',
  )
}

/**
 * Returns the resources on the command line without duplicates, in the same order as Apache Kafka's
 * tool.
 */
export function resourcesOf(options: ToolOptions): Resource[] {
  const pattern = patternTypeOf(options)
  const named = (type: ResourceType, option: string): Resource[] =>
    options.all(option).map((name) => ({ type, name: name.trim(), pattern }))
  const hasCluster = options.has('cluster') || options.has('idempotent')
  if (pattern !== 'LITERAL') {
    for (const name of ['cluster', 'idempotent']) options.ignore(name, `with a ${pattern} pattern`)
  }
  const all = [
    ...named('TOPIC', 'topic'),
    ...(pattern === 'LITERAL' && hasCluster ? [CLUSTER] : []),
    ...named('GROUP', 'group'),
    ...named('TRANSACTIONAL_ID', 'transactional-id'),
    ...named('DELEGATION_TOKEN', 'delegation-token'),
    ...named('USER', 'user-principal'),
  ]
  return [...new Map(all.map((one) => [`${one.type}/${one.name}`, one])).values()]
}

/**
 * Returns the ACL entries for each resource on the command line. Throws ToolFailure if there is no
 * resource, or if a resource does not support an operation.
 */
export function aclsOf(options: ToolOptions): AclsOf[] {
  const resources = resourcesOf(options)
  if (resources.length === 0) {
    throw new ToolFailure(
      'You must provide at least one resource: --topic <topic> or --cluster or --group <group> or ' +
        '--delegation-token <Delegation Token ID>',
    )
  }
  const isRole = options.has('producer') || options.has('consumer')
  const wanted = resources.flatMap((resource) => {
    const operations = isRole ? operationsOfRoles(options, resource) : namedOperations(options)
    if (operations.length > 0) return [{ resource, entries: entriesOf(options, operations) }]
    options.warn(`Ignoring ${resource.type} ${resource.name}: the role needs no ACL on it.`)
    return []
  })
  for (const { resource, entries } of wanted) checkOperations(resource, entries)
  if (wanted[0]?.entries.length === 0) options.ignore('operation', 'without a principal')
  return wanted
}

function namedOperations(options: ToolOptions): Operation[] {
  if (!options.has('operation')) return ['ALL']
  const names = options.all('operation').map((text) => {
    // Operations are written like DescribeConfigs, and are case-insensitive.
    const name = text.trim().toUpperCase()
    return OPERATIONS.find((operation) => operation.replaceAll('_', '') === name) ?? 'UNKNOWN'
  })
  return [...new Set(names)]
}

/** Returns the operations that --producer and --consumer grant on a resource. */
function operationsOfRoles(options: ToolOptions, { type }: Resource): Operation[] {
  const producer: Partial<Record<ResourceType, readonly Operation[]>> = {
    TOPIC: ['WRITE', 'DESCRIBE', 'CREATE'],
    TRANSACTIONAL_ID: ['WRITE', 'DESCRIBE'],
    ...(options.has('idempotent') && { CLUSTER: ['IDEMPOTENT_WRITE'] }),
  }
  const consumer: typeof producer = { TOPIC: ['READ', 'DESCRIBE'], GROUP: ['READ'] }
  const all = [
    ...(options.has('producer') ? (producer[type] ?? []) : []),
    ...(options.has('consumer') ? (consumer[type] ?? []) : []),
  ]
  return [...new Set(all)]
}

function entriesOf(options: ToolOptions, operations: readonly Operation[]): Entry[] {
  return (['allow', 'deny'] as const).flatMap((word) => {
    const principals = principalsOf(options, `${word}-principal`).map(principalText)
    if (principals.length === 0) options.ignore(`${word}-host`, `without --${word}-principal`)
    const hosts = options.has(`${word}-host`)
      ? options.all(`${word}-host`).map((host) => host.trim())
      : ['*']
    const permission = word === 'allow' ? 'ALLOW' : 'DENY'
    return [...new Set(principals)].flatMap((principal) =>
      operations.flatMap((operation) =>
        [...new Set(hosts)].map((host) => ({ principal, host, operation, permission }) as const),
      ),
    )
  })
}

function checkOperations({ type }: Resource, entries: readonly Entry[]): void {
  const known: Partial<Record<ResourceType, readonly Operation[]>> = OPERATIONS_ON
  const supported: readonly Operation[] = [...(known[type] ?? []), 'ALL']
  if (entries.every(({ operation }) => supported.includes(operation))) return
  throw new ToolFailure(`ResourceType ${type} only supports operations [${supported.join(', ')}]`)
}
