// Who asks in the security scenarios. The four named users have rights on some topics, groups and
// transactional ids; for each right that there is one more user has only that one, and another one
// all others. Everybody logs in with PLAIN; ANONYMOUS comes in through the plain listener.

/** Codes of AclOperation. */
const OPERATIONS = {
  all: 2,
  read: 3,
  write: 4,
  create: 5,
  delete: 6,
  alter: 7,
  describe: 8,
  'cluster-action': 9,
  'describe-configs': 10,
  'alter-configs': 11,
  'idempotent-write': 12,
  'create-tokens': 13,
  'describe-tokens': 14,
  'two-phase-commit': 15,
} as const
type Operation = keyof typeof OPERATIONS

/** Codes of ResourceType, and what can be allowed on each. */
const RESOURCES = {
  topic: {
    code: 2,
    operations: [
      'read',
      'write',
      'create',
      'delete',
      'alter',
      'describe',
      'describe-configs',
      'alter-configs',
    ],
  },
  group: {
    code: 3,
    operations: ['read', 'delete', 'describe', 'describe-configs', 'alter-configs'],
  },
  cluster: {
    code: 4,
    operations: [
      'create',
      'alter',
      'describe',
      'cluster-action',
      'describe-configs',
      'alter-configs',
      'idempotent-write',
    ],
  },
  'transactional-id': { code: 5, operations: ['write', 'describe', 'two-phase-commit'] },
  'delegation-token': { code: 6, operations: ['describe'] },
  user: { code: 7, operations: ['create-tokens', 'describe-tokens'] },
} as const satisfies Record<string, { code: number; operations: readonly Operation[] }>
export type Resource = keyof typeof RESOURCES

/** Has every right without an ACL. */
export const SUPER_USER = 'root'
/** The brokers themselves. */
export const BROKER = 'broker'
export const ANONYMOUS = 'ANONYMOUS'

/** All rights on what is called `own`; describe on everything; all rights on what begins with `pre-`
 * but for `pre-denied`; none. */
export const NAMED_USERS = ['owner', 'viewer', 'prefixed', 'stranger'] as const

interface Right {
  readonly resource: Resource
  readonly operation: Operation
}

const RIGHTS: readonly Right[] = (Object.keys(RESOURCES) as Resource[]).flatMap((resource) =>
  RESOURCES[resource].operations.map((operation) => ({ resource, operation })),
)

const withOnly = ({ resource, operation }: Right): string => `only-${resource}-${operation}`
const withoutOne = ({ resource, operation }: Right): string => `no-${resource}-${operation}`

export const USERS_BY_RIGHT: readonly string[] = [
  ...RIGHTS.map(withOnly),
  'everything',
  ...RIGHTS.map(withoutOne),
]

export function passwordOf(user: string): string {
  return `${user}-secret`
}

export interface Acl {
  readonly user: string
  readonly resource: Resource
  readonly operation: Operation
  /** `*`: any; without a name the only cluster. */
  readonly name?: string
  readonly isPrefix?: boolean
  readonly isDenied?: boolean
  readonly host?: string
}

/** As CreateAcls and, without what only it has, DeleteAcls name it. */
export function creation(acl: Acl): { readonly [member: string]: string | number } {
  const { user, resource, operation, name = 'kafka-cluster', host = '*' } = acl
  return {
    resourceType: RESOURCES[resource].code,
    resourceName: name,
    resourcePatternType: acl.isPrefix === true ? 4 : 3,
    principal: `User:${user}`,
    host,
    operation: OPERATIONS[operation],
    permissionType: acl.isDenied === true ? 2 : 3,
  }
}

/** The ACLs of the users that have one right only, or all but one. */
export function aclsByRight(): Acl[] {
  const everywhere = (resource: Resource) => (resource === 'cluster' ? {} : { name: '*' })
  const all = (user: string): Acl[] =>
    (Object.keys(RESOURCES) as Resource[]).map((resource) => {
      return { user, resource, operation: 'all', ...everywhere(resource) }
    })
  return [
    ...all('everything'),
    ...RIGHTS.flatMap((right) => [
      { user: withOnly(right), ...right, ...everywhere(right.resource) },
      ...all(withoutOne(right)),
      { user: withoutOne(right), ...right, ...everywhere(right.resource), isDenied: true },
    ]),
  ]
}
