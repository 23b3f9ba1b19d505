// Creates the users and ACLs of a seed.
import type { Logger } from '../../../base/logger.ts'
import type { Random } from '../../../base/random.ts'
import { errors } from '../../../protocol/errors.ts'
import { type Acl, createAcls, describeAcls, namedAcl } from '../../client/admin/acls.ts'
import type { Client } from '../../client/client.ts'
import { KafkaError } from '../../client/errors.ts'
import { lacksAuthorizer } from './broker-config.ts'
import type { SeedChange } from './report.ts'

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
  const { describeUsers, SCRAM_MECHANISMS, setPasswords } =
    await import('../../client/admin/users.ts')
  const described = await describeUsers(client)
  if (described.errorCode !== errors.NONE) throw new KafkaError(described.errorCode, 'list users')
  const existing = new Set(described.users.map(({ user }) => user))
  const missing = [...users].filter(([name]) => !existing.has(name))
  const changes = missing.map(([name]) => accessChange(`Created user ${name}`))
  if (missing.length === 0 || isDryRun) return changes
  for (const mechanism of SCRAM_MECHANISMS) await setPasswords(client, random, mechanism, missing)
  return changes
}

/** Creating an ACL that already exists has no effect. */
export async function createSeedAcls(
  client: Client,
  creations: readonly Acl[],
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
  const results = await createAcls(client, creations)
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
async function missingAcls(client: Client, wanted: readonly Acl[]): Promise<string[]> {
  const { errorCode, acls } = await describeAcls(client)
  const missing = new Set(errorCode === errors.NONE ? wanted.map(aclText) : [])
  for (const acl of acls) missing.delete(aclText(acl))
  return [...missing]
}

function aclText(acl: Acl): string {
  const { permission, principal, host, operation, resourceType, patternType } = namedAcl(acl)
  const resource = `${resourceType} ${acl.resourceName} (${patternType})`
  return `${permission} ${principal} from ${host} to ${operation} ${resource}`
}
