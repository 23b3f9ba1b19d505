// Creates the users and ACLs of a seed.
import type { Logger } from '../../../base/logger.ts'
import type { Random } from '../../../base/random.ts'
import {
  ANY_ACL_FILTER,
  OPERATIONS,
  PATTERN_TYPES,
  PERMISSIONS,
  RESOURCE_TYPES,
} from '../../../protocol/acls.ts'
import { DescribeAcls } from '../../../protocol/api/29-describe-acls.ts'
import { CreateAcls } from '../../../protocol/api/30-create-acls.ts'
import { DescribeUserScramCredentials } from '../../../protocol/api/50-describe-user-scram-credentials.ts'
import { AlterUserScramCredentials } from '../../../protocol/api/51-alter-user-scram-credentials.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Client } from '../../client/client.ts'
import { KafkaError } from '../../client/errors.ts'
import { lacksAuthorizer } from './broker-config.ts'
import type { SeedChange } from './report.ts'
import type { SeedAcl } from './seed.ts'

const ITERATIONS = 4096
const SALT_BYTES = 16
const NO_AUTHORIZER = "Skipping the seed's ACLs, because authorizer.class.name is not set"

interface AccessOptions {
  readonly random: Random
  readonly log: Logger
  readonly isDryRun?: boolean
}

/** Creates the users that have no SCRAM credential. A user that exists is left alone. */
export async function createMissingUsers(
  client: Client,
  users: ReadonlyMap<string, string>,
  { random, isDryRun }: AccessOptions,
): Promise<SeedChange[]> {
  if (users.size === 0) return []
  const { saltedPassword, SCRAM_TYPES } = await import('../../security/scram.ts')
  const described = await client.send(DescribeUserScramCredentials, { users: null })
  if (described.errorCode !== errors.NONE) throw new KafkaError(described.errorCode, 'list users')
  const existing = new Set(described.results.map(({ user }) => user))
  const missing = [...users].filter(([name]) => !existing.has(name))
  const changes = missing.map(([name]) => accessChange(`Created user ${name}`))
  if (missing.length === 0 || isDryRun) return changes
  // A request may name each user only once, so each mechanism needs its own request.
  for (const algorithm of ['SCRAM-SHA-256', 'SCRAM-SHA-512'] as const) {
    const mechanism = SCRAM_TYPES[algorithm]
    const upsertions = missing.map(([name, password]) => {
      const salt = random.bytes(SALT_BYTES)
      const salted = saltedPassword(algorithm, password, salt, ITERATIONS)
      return { name, mechanism, iterations: ITERATIONS, salt, saltedPassword: salted }
    })
    const { results } = await client.send(AlterUserScramCredentials, { deletions: [], upsertions })
    const failed = results.find(({ errorCode }) => errorCode !== errors.NONE)
    if (failed !== undefined) throw new KafkaError(failed.errorCode, `add the user ${failed.user}`)
  }
  return changes
}

/** Creating an ACL that already exists has no effect. */
export async function createAcls(
  client: Client,
  creations: readonly SeedAcl[],
  { log, isDryRun }: AccessOptions,
): Promise<SeedChange[]> {
  if (creations.length === 0) return []
  const skip = (): SeedChange[] => {
    log.warn(NO_AUTHORIZER)
    return []
  }
  if (await lacksAuthorizer(client)) return skip()
  const missing = await missingAcls(client, creations)
  const changes = missing.map((acl) => accessChange(`Created ACL: ${acl}`))
  if (isDryRun) return changes
  const { results } = await client.send(CreateAcls, { creations })
  const failed = results.findIndex(({ errorCode }) => errorCode !== errors.NONE)
  if (failed === -1) return changes
  const { errorCode } = results[failed]!
  if (errorCode === errors.SECURITY_DISABLED) return skip()
  throw new KafkaError(errorCode, `create an ACL on ${creations[failed]!.resourceName}`)
}

function accessChange(message: string): SeedChange {
  return { kind: 'access', message }
}

/** Describes the ACLs that the cluster does not have yet. */
async function missingAcls(client: Client, wanted: readonly SeedAcl[]): Promise<string[]> {
  const { errorCode, resources } = await client.send(DescribeAcls, ANY_ACL_FILTER)
  const missing = new Set(errorCode === errors.NONE ? wanted.map(aclText) : [])
  for (const { acls, patternType: resourcePatternType, ...resource } of resources)
    for (const acl of acls) missing.delete(aclText({ ...resource, ...acl, resourcePatternType }))
  return [...missing]
}

function aclText(acl: SeedAcl): string {
  return (
    `${PERMISSIONS[acl.permissionType]} ${acl.principal} from ${acl.host} to ` +
    `${OPERATIONS[acl.operation]} ${RESOURCE_TYPES[acl.resourceType]} ${acl.resourceName} ` +
    `(${PATTERN_TYPES[acl.resourcePatternType]})`
  )
}
