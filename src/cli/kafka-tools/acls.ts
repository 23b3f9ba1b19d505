// Implements kafka-acls, which lists, adds and removes ACLs. Its options and output match Apache
// Kafka's tool.
import { OPERATIONS, PATTERN_TYPES, PERMISSIONS, RESOURCE_TYPES } from '../../../protocol/acls.ts'
import type { Client } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import {
  type Acl,
  createAcls,
  deleteAcls,
  describeAcls,
  namedAcl,
} from '../../client/admin/acls.ts'
import { BOOTSTRAP_OPTIONS } from './bootstrap-options.ts'
import { aclsOf, type Entry, patternTypeOf, type Resource, resourcesOf } from './acl-options.ts'
import { BrokerError, checked } from './java-error.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions, ToolError } from './options.ts'
import { principalsOf, principalText } from './principals.ts'
import { onlyAction, rejectCombination, withToolClient } from './tool-client.ts'

const ENTRY_OPTIONS =
  'operation allow-principal deny-principal allow-host deny-host producer consumer idempotent'

export const aclsTool = {
  name: 'kafka-acls',
  summary: 'List, add and remove access control lists (ACLs)',
  actions: { list: 'principal', add: ENTRY_OPTIONS, remove: `${ENTRY_OPTIONS} force` },
  options: {
    list: ['flag', 'List the ACLs of the selected resources (default: all resources)'],
    add: ['flag', 'Add ACLs'],
    remove: [
      'flag',
      'Remove the matching ACLs, or all ACLs of the selected resources if no principal is given',
    ],
    ...BOOTSTRAP_OPTIONS,
    'command-config': [
      'optional',
      'Read client properties, including security settings, from this file',
    ],
    topic: [
      'value',
      "Select a topic, or '*' for all topics (repeatable, like the other resource options)",
    ],
    group: ['value', 'Select a consumer group'],
    cluster: ['flag', 'Select the cluster resource'],
    'transactional-id': ['value', 'Select a transactional id'],
    'delegation-token': ['value', 'Select a delegation token by its id'],
    'user-principal': [
      'value',
      'Select a user as the resource, such as User:alice. These ACLs control who can create ' +
        "or describe that user's delegation tokens",
    ],
    'resource-pattern-type': [
      'value',
      "Set the resource pattern type: 'literal' or 'prefixed'. With --list or --remove, " +
        "'any' selects ACLs of both types with the given name, and 'match' selects all ACLs " +
        'that apply to that name (default: literal)',
    ],
    operation: [
      'value',
      'Allow or deny this operation, such as Read, Write, Create or Describe (default: All)',
    ],
    'allow-principal': ['value', 'Allow access for this principal, such as User:alice'],
    'deny-principal': ['value', 'Deny access for this principal, even if another ACL allows it'],
    'allow-host': ['value', 'Limit --allow-principal to this IP address (default: all hosts)'],
    'deny-host': ['value', 'Limit --deny-principal to this IP address (default: all hosts)'],
    principal: ['optional', 'With --list, show only the ACLs of this principal'],
    producer: ['flag', 'Select the ACLs that a producer needs on --topic and --transactional-id'],
    consumer: ['flag', 'Select the ACLs that a consumer needs on --topic and --group'],
    idempotent: [
      'flag',
      'With --producer, include IdempotentWrite on the cluster, for an idempotent producer ' +
        'without a transactional id',
    ],
    force: ['flag', 'With --remove, do not ask for confirmation'],
  },
} as const satisfies ToolDeclaration

const ACTIONS = { list, add, remove }

export async function acls(context: CommandContext, options: ToolOptions): Promise<number> {
  const servers = ['bootstrap-server', 'bootstrap-controller'].flatMap((name) => options.all(name))
  if (servers.length !== 1) {
    const count = servers.length === 0 ? 'One' : 'Only one'
    throw new ToolFailure(
      `${count} of --bootstrap-server or --bootstrap-controller must be specified`,
    )
  }
  const action = onlyAction(
    options,
    ['list', 'add', 'remove'] as const,
    'Command must include exactly one action: --list, --add, --remove. ',
  )
  checkOptions(options)
  return withToolClient(context, servers[0]!, async (client) => {
    try {
      await ACTIONS[action](client, options, context)
      return 0
    } catch (error) {
      if (!(error instanceof BrokerError) && !(error instanceof ToolError)) throw error
      context.out(`Error while executing ACL command: ${error.message}\n`)
      return 1
    }
  })
}

function checkOptions(options: ToolOptions): void {
  const principals = ['allow-host', 'allow-principal', 'deny-host', 'deny-principal']
  rejectCombination(options, 'list', ['producer', 'consumer', ...principals])
  for (const role of ['producer', 'consumer']) {
    rejectCombination(options, role, ['operation', 'deny-principal', 'deny-host'])
  }
  const hasOption = (name: string): boolean => options.has(name)
  if (hasOption('principal') && !hasOption('list')) {
    throw new ToolFailure('The --principal option is only available if --list is set')
  }
  if (hasOption('producer') && !hasOption('topic')) {
    throw new ToolFailure('With --producer you must specify a --topic')
  }
  if (hasOption('idempotent') && !hasOption('producer')) {
    throw new ToolFailure('The --idempotent option is only available if --producer is set')
  }
  const isOther = !hasOption('producer') && (hasOption('cluster') || hasOption('transactional-id'))
  if (hasOption('consumer') && (!hasOption('topic') || !hasOption('group') || isOther)) {
    throw new ToolFailure(
      'With --consumer you must specify a --topic and a --group and no --cluster or ' +
        '--transactional-id option should be specified.',
    )
  }
}

async function add(client: Client, options: ToolOptions, { out }: CommandContext): Promise<void> {
  const pattern = patternTypeOf(options)
  if (pattern !== 'LITERAL' && pattern !== 'PREFIXED') {
    throw new ToolFailure(
      `A '--resource-pattern-type' value of '${pattern}' is not valid when adding acls.`,
    )
  }
  const wanted = aclsOf(options)
  if (wanted.some(({ entries }) => entries.length === 0)) {
    throw new ToolFailure(
      'You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.',
    )
  }
  const known = await describedAcls(client, wanted.length === 1 ? wanted[0]!.resource : undefined)
  // Like Apache Kafka's tool, stop at the first resource that is rejected.
  for (const { resource, entries } of wanted) {
    const missing = entries.filter((entry) => {
      const text = describedEntry(numbersOf(entry))
      const isKnown = known.get(resourceText(resource))?.has(text) === true
      if (isKnown) out(`Acl (pattern=${resourceText(resource)}, entry=${text}) already exists.\n`)
      return !isKnown
    })
    if (missing.length === 0) continue
    out(`Adding ACLs for resource \`${resourceText(resource)}\`: \n ${formatEntries(missing)}\n\n`)
    const creations = missing.map((entry) => ({ ...resourceCodes(resource), ...numbersOf(entry) }))
    for (const result of await createAcls(client, creations)) checked(result)
  }
}

async function remove(
  client: Client,
  options: ToolOptions,
  context: CommandContext,
): Promise<void> {
  const responses = linesOf(context.input())
  const isConfirmed = async (query: string): Promise<boolean> => {
    if (options.has('force')) return true
    context.out(`${query}\n`)
    const { value } = await responses.next()
    return (value ?? '').trim().toLowerCase() === 'y'
  }
  for (const { resource, entries } of aclsOf(options)) {
    const where = `resource filter \`${resourceText(resource)}\`? (y/n)`
    const query =
      entries.length === 0
        ? `Are you sure you want to delete all ACLs for ${where}`
        : `Are you sure you want to remove ACLs: \n ${formatEntries(entries)}\n from ${where}`
    if (!(await isConfirmed(query))) continue
    const filters = (entries.length === 0 ? [undefined] : entries).map((entry) => ({
      ...resourceCodes(resource),
      ...(entry && numbersOf(entry)),
    }))
    checked(await deleteAcls(client, filters))
  }
  await responses.return(undefined)
}

async function list(client: Client, options: ToolOptions, { out }: CommandContext): Promise<void> {
  const requested = resourcesOf(options)
  const found = new Map<string, Acls>()
  for (const resource of requested.length === 0 ? [undefined] : requested) {
    for (const [text, acls] of await describedAcls(client, resource)) {
      found.set(text, new Map([...(found.get(text) ?? []), ...acls]))
    }
  }
  const print = (isWanted: (principal: string) => boolean): void => {
    for (const [resource, all] of found) {
      const texts = [...all].flatMap(([text, { principal }]) => (isWanted(principal) ? text : []))
      if (texts.length === 0) continue
      out(`Current ACLs for resource \`${resource}\`:\n${indentLines(texts)}\n\n`)
    }
  }
  if (!options.has('principal')) return print(() => true)
  for (const principal of principalsOf(options, 'principal').map(principalText)) {
    out(`ACLs for principal \`${principal}\`\n`)
    print((one) => one === principal)
  }
}

/** ACL entries, keyed by their printed form. */
type Acls = ReadonlyMap<string, Acl>

/**
 * Fetches the ACLs of a resource, or of all resources if it is undefined. The result is keyed by
 * each resource's printed form.
 */
async function describedAcls(
  client: Client,
  resource: Resource | undefined,
): Promise<Map<string, Acls>> {
  const { acls } = checked(await describeAcls(client, resource && resourceCodes(resource)))
  return new Map(
    Array.from(Map.groupBy(acls, describedResource), ([text, entries]) => [
      text,
      new Map(entries.map((acl) => [describedEntry(acl), acl])),
    ]),
  )
}

function resourceCodes({ type, name, pattern }: Resource) {
  return {
    resourceType: RESOURCE_TYPES.indexOf(type),
    resourceName: name,
    patternType: PATTERN_TYPES.indexOf(pattern),
  }
}

function numbersOf({ principal, host, operation, permission }: Entry) {
  return {
    principal,
    host,
    operation: OPERATIONS.indexOf(operation),
    permissionType: PERMISSIONS.indexOf(permission),
  }
}

function formatEntries(entries: readonly Entry[]): string {
  return indentLines(entries.map((entry) => describedEntry(numbersOf(entry))))
}

function indentLines(texts: readonly string[]): string {
  return texts.map((text) => `\t${text}`).join('\n')
}

function resourceText({ type, name, pattern }: Resource): string {
  return `ResourcePattern(resourceType=${type}, name=${name}, patternType=${pattern})`
}

function describedResource(acl: Acl): string {
  const { resourceType: type, resourceName: name, patternType: pattern } = namedAcl(acl)
  return resourceText({ type, name, pattern })
}

function describedEntry(acl: ReturnType<typeof numbersOf>): string {
  const operation = OPERATIONS[acl.operation] ?? 'UNKNOWN'
  const permission = PERMISSIONS[acl.permissionType] ?? 'UNKNOWN'
  return `(principal=${acl.principal}, host=${acl.host}, operation=${operation}, permissionType=${permission})`
}

/** Yields each line of the input as soon as it has been typed. */
async function* linesOf(input: AsyncIterable<Uint8Array>): AsyncGenerator<string, undefined> {
  let rest = ''
  for await (const chunk of input) {
    const lines = (rest + Buffer.from(chunk).toString('utf8')).split(/\r?\n/)
    rest = lines.pop()!
    yield* lines
  }
  yield rest
  return undefined
}
