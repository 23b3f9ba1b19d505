// The part of kafka-configs that describes and alters the quotas of users, client ids and IP
// addresses, and the SCRAM credentials of users.
import type { Client } from '../../client/index.ts'
import { placeholderProblem } from '../../config/placeholder.ts'
import { javaDouble } from '../../config/value.ts'
import type { CommandContext } from '../shared/context.ts'
import { alterClientQuotas, describeClientQuotas } from '../../client/admin/quotas.ts'
import { alterCredentials, type CredentialChange, describeUsers } from '../../client/admin/users.ts'
import { MIN_ITERATIONS, SCRAM_TYPES, type ScramMechanism } from '../../security/scram.ts'
import type { Changes, Entity, EntityType } from './config-entities.ts'
import { BrokerError, checked } from './java-error.ts'
import { ToolFailure, ToolError } from './options.ts'

/** The name of each entity type in requests, and in the printed output. */
const KINDS: Readonly<Partial<Record<EntityType, readonly [string, string]>>> = {
  users: ['user', 'user-principal'],
  clients: ['client-id', 'client-id'],
  ips: ['ip', 'ip'],
}
const QUOTAS: Readonly<Partial<Record<EntityType, readonly string[]>>> = {
  ips: ['connection_creation_rate'],
}
const CLIENT_QUOTA_KEYS = [
  'producer_byte_rate',
  'consumer_byte_rate',
  'request_percentage',
  'controller_mutation_rate',
]

export async function describeQuotas(
  client: Client,
  entities: readonly Entity[],
  print: (text: string) => void,
): Promise<void> {
  for (const { entity, values } of await quotasOf(client, entities)) {
    const names = Object.values(KINDS).flatMap(([type, shown]) => {
      const found = entity.find(({ entityType }) => entityType === type)
      if (found === undefined) return []
      const { entityName } = found
      return [entityName === null ? `the default ${shown}` : `${shown} '${entityName}'`]
    })
    const settings = values
      .toSorted((one, other) => (one.key < other.key ? -1 : 1))
      .map(({ key, value }) => `${key}=${javaDouble(value)}`)
    print(`Quota configs for ${names.join(', ')} are ${settings.join(', ')}\n`)
  }
  const [{ type, name }] = entities as [Entity]
  if (type !== 'users' || entities.length > 1 || name === '') return
  for (const { user, credentials } of (await describeUsers(client, name)).users) {
    const infos = credentials.map(({ mechanism = 'UNKNOWN', iterations }) => {
      return `${mechanism}=iterations=${iterations}`
    })
    print(`SCRAM credential configs for user-principal '${user}' are ${infos.join(', ')}\n`)
  }
}

/** Fetches the matching quotas, sorted by entity name with the defaults first. */
async function quotasOf(client: Client, entities: readonly Entity[]) {
  const parts = entities.map(({ type, name }) => {
    return { entityType: KINDS[type]![0], entityName: name === '' ? null : name }
  })
  const response = checked(await describeClientQuotas(client, parts))
  const textOf = (entity: readonly { readonly entityName: string | null }[]): string =>
    entity.map(({ entityName }) => entityName ?? '').join('\0')
  return [...(response.entries ?? [])].sort((one, other) =>
    textOf(one.entity) < textOf(other.entity) ? -1 : 1,
  )
}

/** Alters quotas and SCRAM credentials. Throws ToolFailure for an unknown configuration key. */
export async function alterQuotas(
  context: CommandContext,
  client: Client,
  entities: readonly Entity[],
  { added, deleted, isViaZooKeeper }: Changes & { readonly isViaZooKeeper: boolean },
): Promise<void> {
  const [{ type, name }] = entities as [Entity]
  const quotas = QUOTAS[type] ?? CLIENT_QUOTA_KEYS
  const hasCredentials = type === 'users' && entities.length === 1
  const isCredential = (key: string): key is ScramMechanism =>
    hasCredentials && Object.hasOwn(SCRAM_TYPES, key)
  const known = type === 'users' ? 'quota and SCRAM credential' : 'quota'
  for (const [names, verb] of [
    [[...added.keys()], 'added'],
    [deleted, 'deleted'],
  ] as const) {
    const unknown = names.filter((key) => !quotas.includes(key) && !isCredential(key))
    if (unknown.length === 0) continue
    throw new ToolFailure(
      `Only ${known} configs can be ${verb} for '${type}' using --bootstrap-server. Unexpected ` +
        `config names: Set(${unknown.join(', ')})`,
    )
  }
  const ofQuotas = {
    added: new Map([...added].filter(([key]) => !isCredential(key))),
    deleted: deleted.filter((key) => !isCredential(key)),
  }
  if (ofQuotas.added.size + ofQuotas.deleted.length > 0) {
    await alterRates(client, entities, ofQuotas)
  }
  const changes = [
    ...deleted.filter(isCredential).map((mechanism) => ({ mechanism, password: null })),
    ...[...added].flatMap(([key, text]) => (isCredential(key) ? [credentialOf(key, text)] : [])),
  ].map((change) => ({ ...change, user: name! }))
  if (changes.length === 0) return
  // A broker rejects a request that changes two credentials of a user, but ZooKeeper accepts both.
  for (const request of isViaZooKeeper ? changes.map((one) => [one]) : [changes]) {
    const failed = await alterCredentials(client, context.random, request)
    if (failed) throw new BrokerError(failed.errorCode, failed.errorMessage)
  }
}

async function alterRates(
  client: Client,
  entities: readonly Entity[],
  { added, deleted }: Changes,
): Promise<void> {
  const before = await quotasOf(client, entities)
  const set = new Set(before.flatMap((one) => one.values.map(({ key }) => key)))
  const missing = deleted.filter((key) => !set.has(key))
  if (missing.length > 0) throw new ToolError(`Invalid config(s): ${missing.join(',')}`)
  const entity = entities.map(({ type, name }) => {
    return { entityType: KINDS[type]![0], entityName: name === '' ? null : name! }
  })
  const values = [
    ...Array.from(added, ([key, text]) => {
      const value = text === '' ? Number.NaN : Number(text)
      if (!Number.isNaN(value)) return [key, value] as const
      throw new ToolFailure(`Cannot parse quota configuration value for ${key}: ${text}`)
    }),
    ...deleted.map((key) => [key, null] as const),
  ]
  checked((await alterClientQuotas(client, [{ entity, values }]))[0]!)
}

function credentialOf(key: ScramMechanism, text: string): Omit<CredentialChange, 'user'> {
  const match = /^(?:iterations=(-?\d*),)?password=(.*)$/.exec(text)
  if (match === null)
    throw new ToolFailure(
      `Invalid credential property ${key}: expected [password=PASSWORD] or ` +
        '[iterations=N,password=PASSWORD]',
    )
  const iterations = Number(match[1] ?? MIN_ITERATIONS)
  if (iterations < MIN_ITERATIONS) {
    throw new ToolFailure(
      `Iterations ${iterations} is less than the minimum ${MIN_ITERATIONS} required for ${key}`,
    )
  }
  const problem = placeholderProblem(match[2]!)
  if (problem !== undefined) throw new ToolFailure(problem)
  return { mechanism: key, iterations, password: match[2]! }
}
