// Determines the entities (topics, brokers, users and so on) that a kafka-configs command applies
// to. They are given either in the general form (--entity-type topics --entity-name orders) or as a
// shorthand (--topic orders).
import { ToolFailure, type ToolOptions } from './options.ts'

const ENTITY_TYPES = [
  'topics',
  'clients',
  'users',
  'brokers',
  'ips',
  'client-metrics',
  'groups',
  'broker-loggers',
] as const

export type EntityType = (typeof ENTITY_TYPES)[number]

export interface Entity {
  readonly type: EntityType
  /**
   * The entity's name. '' selects the default entity, and undefined selects all entities of the
   * type.
   */
  readonly name: string | undefined
}

/** The changes given by --add-config and --delete-config. */
export interface Changes {
  readonly added: ReadonlyMap<string, string>
  readonly deleted: readonly string[]
}

/**
 * The shorthand options. `client` comes before `user`, as in Apache Kafka's tool, because the order
 * decides which entity the output names.
 */
const SHORT: Readonly<Record<string, EntityType>> = {
  topic: 'topics',
  client: 'clients',
  user: 'users',
  broker: 'brokers',
  'broker-logger': 'broker-loggers',
  ip: 'ips',
  group: 'groups',
  'client-metrics': 'client-metrics',
}
const SHORT_DEFAULTS: Readonly<Record<string, EntityType>> = {
  'client-defaults': 'clients',
  'user-defaults': 'users',
  'broker-defaults': 'brokers',
  'ip-defaults': 'ips',
}

/**
 * Returns the selected entities. Throws ToolFailure if there are none, or if they cannot be
 * combined.
 */
export function entitiesOf(options: ToolOptions): Entity[] {
  const named = [...options.all('entity-name')]
  const names = options.typed.inOrder.flatMap(([option]) => {
    if (option === 'entity-name') return [named.shift()!]
    return option === 'entity-default' && options.has(option) ? [''] : []
  })
  const entities: Entity[] = options
    .all('entity-type')
    .map((type, i) => ({ type: entityType(type), name: names[i] }))
  for (const [option, type] of Object.entries(SHORT)) {
    if (options.has(option)) entities.push({ type, name: options.one(option)! })
  }
  for (const [option, type] of Object.entries(SHORT_DEFAULTS)) {
    if (options.has(option)) entities.push({ type, name: '' })
  }
  if (entities.length === 0) throw new ToolFailure('At least one entity type must be specified')
  const types = entities.map(({ type }) => type)
  const isPair = types.every((type) => type === 'users' || type === 'clients')
  if (new Set(types).size < types.length || (types.length > 1 && !isPair)) {
    throw new ToolFailure("Only 'users' and 'clients' entity types may be specified together")
  }
  if (names.length > options.all('entity-type').length) {
    throw new ToolFailure('--entity-name or --entity-default must be specified with --entity-type')
  }
  return entities
}

function entityType(text: string): EntityType {
  const type = ENTITY_TYPES.find((one) => one === text)
  if (type !== undefined) return type
  throw new ToolFailure(
    `Invalid entity type ${text}, the entity type must be one of ${ENTITY_TYPES.join(', ')} with a ` +
      '--bootstrap-server or --bootstrap-controller argument',
  )
}
