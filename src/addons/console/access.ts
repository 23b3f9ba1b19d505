// Lists and changes the cluster's ACLs and SCRAM users. Passwords are salted and hashed here, so
// the plain password is never stored or sent to a broker.
import { errors } from '../../../protocol/errors.ts'
import { OPERATIONS, PATTERN_TYPES, PERMISSIONS, RESOURCE_TYPES } from '../../../protocol/acls.ts'
import { createAcls, deleteAcls, describeAcls, namedAcl } from '../../client/admin/acls.ts'
import { describeCluster } from '../../client/admin/cluster.ts'
import {
  alterCredentials,
  type CredentialChange,
  describeUsers,
  SCRAM_MECHANISMS,
} from '../../client/admin/users.ts'
import { hasUnknownOutcome, notDone } from '../../client/temporary-errors.ts'
import { placeholderProblem } from '../../config/placeholder.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { Acl, AclsInfo, Mechanism, NewPassword, UserInfo, Seen } from './contract.ts'
import { ConsoleError, kafkaFailure, requireSeen } from './errors.ts'
import { userVersion } from './versions.ts'

/** Names the console's user if broker `to` does not allow that user to describe the cluster. */
export async function accessNote(session: ClusterSession, to: number): Promise<string | undefined> {
  const client = await session.client()
  const response = await describeCluster(client, { to, withOperations: true }).catch(
    () => undefined,
  )
  if (response?.clusterAuthorizedOperations !== 0) return undefined
  const { commandConfig, consoleCommand } = session.options
  const limit = 'and shows only the topics and groups that ACLs allow for that user.'
  return commandConfig === undefined
    ? `This console connects as User:ANONYMOUS, ${limit} For another user, run ` +
        `"${consoleCommand} --command-config FILE", but with the port of a SASL or TLS listener.`
    : `This console connects as the user in ${commandConfig}, ${limit}`
}

export async function listAcls(session: ClusterSession): Promise<AclsInfo> {
  const client = await session.client()
  const { errorCode, errorMessage, acls } = await describeAcls(client)
  if (errorCode === errors.SECURITY_DISABLED) return { acls: null }
  if (errorCode !== errors.NONE)
    throw kafkaFailure('Could not list the ACLs', errorCode, errorMessage)
  const orderOf = (acl: Acl): string =>
    [acl.principal, acl.resourceType, acl.resourceName, acl.operation, acl.host].join('\0')
  return {
    acls: acls.map(namedAcl).toSorted((one, other) => (orderOf(one) < orderOf(other) ? -1 : 1)),
  }
}

export async function addAcls(
  session: ClusterSession,
  { acls }: { readonly acls: readonly Acl[] },
): Promise<void> {
  const creations = acls.map(codesOf)
  const results = await createAcls(await session.client(), creations)
  const failures = results.filter(({ errorCode }) => errorCode !== errors.NONE)
  const [first] = failures
  if (first === undefined) return
  const what =
    failures.length === acls.length && !hasUnknownOutcome(first.errorCode)
      ? 'No ACL was added'
      : `${failures.length} of ${acls.length} ACLs ${notDone(first.errorCode, 'were', 'added')}`
  throw kafkaFailure(what, first.errorCode, first.errorMessage)
}

/** Deletes exactly one ACL. Rejects with status 404 if the ACL does not exist. */
export async function deleteAcl(session: ClusterSession, acl: Acl): Promise<void> {
  const filter = codesOf(acl)
  const { errorCode, errorMessage, acls } = await deleteAcls(await session.client(), [filter])
  if (errorCode !== errors.NONE)
    throw kafkaFailure('Could not delete the ACL', errorCode, errorMessage)
  if (acls.length === 0) throw new ConsoleError('The ACL no longer exists.', 404)
}

/**
 * Converts an ACL to its protocol codes. Rejects null, ANY and MATCH, because in a delete filter
 * they would match other ACLs too.
 */
function codesOf(acl: Acl) {
  const text = (field: keyof Acl): string => {
    const value: unknown = acl[field]
    if (typeof value === 'string' && value !== '') return value
    throw new ConsoleError(`Invalid ACL: ${field} must be a non-empty string.`, 400)
  }
  const code = (field: keyof Acl, names: readonly string[]): number => {
    const allowed = names.filter((name) => !['UNKNOWN', 'ANY', 'MATCH'].includes(name))
    if (allowed.includes(text(field))) return names.indexOf(text(field))
    throw new ConsoleError(
      `Invalid value '${text(field)}' for ${field}: expected one of ${allowed.join(', ')}.`,
      400,
    )
  }
  return {
    resourceType: code('resourceType', RESOURCE_TYPES),
    resourceName: text('resourceName'),
    patternType: code('patternType', PATTERN_TYPES),
    principal: text('principal'),
    host: text('host'),
    operation: code('operation', OPERATIONS),
    permissionType: code('permission', PERMISSIONS),
  }
}

export async function listUsers(session: ClusterSession): Promise<UserInfo[]> {
  const { errorCode, errorMessage, users } = await describeUsers(await session.client())
  if (errorCode !== errors.NONE)
    throw kafkaFailure('Could not list the SCRAM users', errorCode, errorMessage)
  return users
    .map(({ user, credentials }) => ({
      user,
      mechanisms: SCRAM_MECHANISMS.filter((name) =>
        credentials.some((one) => one.mechanism === name),
      ),
    }))
    .toSorted((one, other) => (one.user < other.user ? -1 : 1))
}

/**
 * Sets a user's password, creating the user if necessary. Credentials for other mechanisms are
 * deleted, so that an old password stops working.
 */
export async function setPassword(
  session: ClusterSession,
  { user, password, mechanisms, seen }: NewPassword & Seen,
): Promise<void> {
  if (password === '') throw new ConsoleError('The password must not be empty.', 400)
  const problem = placeholderProblem(password)
  if (problem !== undefined) throw new ConsoleError(problem, 400)
  if (mechanisms.length === 0 || mechanisms.some((each) => !SCRAM_MECHANISMS.includes(each))) {
    throw new ConsoleError(
      `Choose at least one SCRAM mechanism: ${SCRAM_MECHANISMS.join(' or ')}.`,
      400,
    )
  }
  const before = await mechanismsOf(session, user)
  await requireSeen(`User ${user}`, seen, () => userVersion(before))
  for (const mechanism of mechanisms) await alter(session, { user, mechanism, password })
  for (const mechanism of before.filter((old) => !mechanisms.includes(old)))
    await alter(session, { user, mechanism, password: null })
}

export async function deleteUser(
  session: ClusterSession,
  { user, seen }: { readonly user: string } & Seen,
): Promise<void> {
  const mechanisms = await mechanismsOf(session, user)
  if (mechanisms.length === 0) throw new ConsoleError(`User ${user} does not exist.`, 404)
  await requireSeen(`User ${user}`, seen, () => userVersion(mechanisms))
  for (const mechanism of mechanisms) await alter(session, { user, mechanism, password: null })
}

async function mechanismsOf(session: ClusterSession, name: string): Promise<readonly Mechanism[]> {
  return (await listUsers(session)).find(({ user }) => user === name)?.mechanisms ?? []
}

async function alter(session: ClusterSession, change: CredentialChange): Promise<void> {
  const failed = await alterCredentials(await session.client(), session.options.random, [change])
  if (failed === undefined) return
  const what = `Could not ${change.password === null ? 'delete' : 'set'} the ${change.mechanism} password`
  throw kafkaFailure(what, failed.errorCode, failed.errorMessage)
}
