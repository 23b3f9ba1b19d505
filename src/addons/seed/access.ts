// Creates the users and ACLs of a seed.
//
// An existing user keeps its passwords, but a missing SCRAM mechanism gets the seed's password.
import type { Logger } from '../../../base/logger.ts'
import { printable } from '../../../base/printable.ts'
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
import type { SeedAcl } from './seed.ts'

const ITERATIONS = 4096
const SALT_BYTES = 16
const NO_AUTHORIZER = "Skipping the seed's ACLs, because authorizer.class.name is not set"

interface AccessOptions {
  readonly random: Random
  readonly log: Logger
  /** In durable data, a user or an ACL may have been removed on purpose, so each is logged. */
  readonly isDurable: boolean
}

/** Creates the SCRAM credentials that these users lack. Existing passwords are kept. */
export async function createMissingUsers(
  client: Client,
  users: ReadonlyMap<string, string>,
  { random, log, isDurable }: AccessOptions,
): Promise<void> {
  if (users.size === 0) return
  const { saltedPassword, SCRAM_TYPES } = await import('../../security/scram.ts')
  const described = await client.send(DescribeUserScramCredentials, { users: null })
  if (described.errorCode !== errors.NONE) throw new KafkaError(described.errorCode, 'list users')
  const existing = new Map(described.results.map((each) => [each.user, each.credentialInfos]))
  // A request may name each user only once, so each mechanism needs its own request.
  for (const algorithm of ['SCRAM-SHA-256', 'SCRAM-SHA-512'] as const) {
    const mechanism = SCRAM_TYPES[algorithm]
    const upsertions = [...users]
      .filter(([name]) => !existing.get(name)?.some((each) => each.mechanism === mechanism))
      .map(([name, password]) => {
        const salt = random.bytes(SALT_BYTES)
        const salted = saltedPassword(algorithm, password, salt, ITERATIONS)
        return { name, mechanism, iterations: ITERATIONS, salt, saltedPassword: salted }
      })
    if (upsertions.length === 0) continue
    const { results } = await client.send(AlterUserScramCredentials, { deletions: [], upsertions })
    const failed = results.find(({ errorCode }) => errorCode !== errors.NONE)
    if (failed !== undefined) throw new KafkaError(failed.errorCode, `add the user ${failed.user}`)
    for (const { name } of upsertions.filter((each) => existing.has(each.name)))
      log.warn(
        `User ${printable(name)} had no ${algorithm} credential, and now has the seed's password for it`,
      )
  }
  const created = [...users.keys()].filter((name) => !existing.has(name)).map(printable)
  if (isDurable && created.length > 0) log.info(`Created the seed's users: ${created.join(', ')}`)
}

/** Creating an ACL that already exists has no effect. */
export async function createAcls(
  client: Client,
  creations: readonly SeedAcl[],
  { log, isDurable }: AccessOptions,
): Promise<void> {
  if (creations.length === 0) return
  if (await lacksAuthorizer(client)) return log.warn(NO_AUTHORIZER)
  const missing = isDurable ? await missingAcls(client, creations) : []
  const { results } = await client.send(CreateAcls, { creations })
  const failed = results.findIndex(({ errorCode }) => errorCode !== errors.NONE)
  if (failed === -1) return missing.forEach((acl) => log.info(`Created the seed's ACL: ${acl}`))
  const { errorCode } = results[failed]!
  if (errorCode !== errors.SECURITY_DISABLED) {
    throw new KafkaError(errorCode, `create an ACL on ${creations[failed]!.resourceName}`)
  }
  log.warn(NO_AUTHORIZER)
}

/** Describes the ACLs that the cluster does not have yet. */
async function missingAcls(client: Client, wanted: readonly SeedAcl[]): Promise<string[]> {
  const { errorCode, resources } = await client.send(DescribeAcls, ANY_ACL_FILTER)
  const missing = new Set(errorCode === errors.NONE ? wanted.map(aclText) : [])
  for (const { acls, patternType: resourcePatternType, ...resource } of resources)
    for (const acl of acls) missing.delete(aclText({ ...resource, ...acl, resourcePatternType }))
  return [...missing].map(printable)
}

function aclText(acl: SeedAcl): string {
  return (
    `${PERMISSIONS[acl.permissionType]} ${acl.principal} from ${acl.host} to ` +
    `${OPERATIONS[acl.operation]} ${RESOURCE_TYPES[acl.resourceType]} ${acl.resourceName} ` +
    `(${PATTERN_TYPES[acl.resourcePatternType]})`
  )
}
