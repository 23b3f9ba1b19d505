// Who may read and write which topic of seed/seed.yaml. The broker uses the token's `role` claim as
// the principal. `admin` is a super user. Owners and drivers have no permissions on the broker.
import { isDeepStrictEqual } from 'node:util'
import kafkajs, { type AclEntry, type Admin, type Kafka } from 'kafkajs'

interface Permissions {
  reads?: string[]
  writes?: string[]
}

/** Each service gets a client ID and a secret. Its role is its name. */
export const SERVICES: Record<string, Permissions> = {
  login: { reads: ['users', 'passwords'] },
  users: { reads: ['users'], writes: ['users', 'passwords'] },
  places: { reads: ['places'], writes: ['places'] },
  devices: {
    reads: ['users', 'devices', 'readings', 'trips', 'alert-history', 'health', 'predictions'],
    writes: ['devices', 'devices-valid', 'unreadable'],
  },
  bridge: { reads: ['notifications'], writes: ['obd', 'obd-checkups', 'unreadable'] },
  registry: {},
  intake: {
    reads: ['obd', 'obd-checkups', 'devices'],
    writes: ['readings', 'checkups', 'refused', 'unreadable'],
  },
  rules: { reads: ['readings', 'devices-valid'], writes: ['alerts', 'unreadable'] },
  history: {
    reads: ['readings', 'alerts', 'devices-valid'],
    writes: ['trips', 'alert-history', 'unreadable'],
  },
  health: { reads: ['checkups'], writes: ['health', 'advice', 'predictions', 'unreadable'] },
  notify: { reads: ['alerts', 'advice'], writes: ['notifications', 'unreadable'] },
  sink: { reads: ['readings', 'alerts'] },
  shipper: { writes: ['logs'] },
  indexer: { reads: ['logs'] },
  search: { reads: ['users'] },
}

/** An ACL cannot select keys, so only roles that may see every car get read access. */
const PEOPLE: Record<string, Permissions> = { support: { reads: ['alerts', 'advice', 'logs'] } }

/** These users exist only while Samsa's MQTT port replaces Mosquitto. */
const MQTT_USERS: Record<string, Permissions> = {
  cars: { writes: ['obd', 'obd-checkups'] },
  phones: { reads: ['notifications'] },
}

const { ALL, READ, WRITE } = kafkajs.AclOperationTypes
const { GROUP, TOPIC, TRANSACTIONAL_ID } = kafkajs.AclResourceTypes
const { LITERAL, PREFIXED } = kafkajs.ResourcePatternTypes

/** Makes the broker's ACLs equal to those of this file. Creating an existing ACL has no effect. */
export async function createAcls(kafka: Kafka, mqttUsers: string[]): Promise<void> {
  const acl = [
    ...Object.entries(SERVICES).flatMap(([role, permissions]) => [
      ...topicAcls(role, permissions),
      allow(role, ALL, GROUP, role),
      // A service prefixes its own resources with its name, as in rules-cars-changelog.
      ...[TOPIC, GROUP, TRANSACTIONAL_ID].map((type) => ({
        ...allow(role, ALL, type, `${role}-`),
        resourcePatternType: PREFIXED,
      })),
    ]),
    // The bridge creates this topic, and saves its routes there.
    allow('bridge', ALL, TOPIC, '__mqtt_bridges'),
    ...Object.entries(PEOPLE).flatMap(([role, permissions]) => [
      ...topicAcls(role, permissions),
      allow(role, ALL, GROUP, role),
    ]),
    ...mqttUsers.flatMap((user) => topicAcls(user, MQTT_USERS[user] ?? {})),
  ]
  const admin = kafka.admin()
  await admin.connect()
  await admin.createAcls({ acl })
  const revoked = (await aclsOf(admin)).filter(
    (old) => !acl.some((each) => isDeepStrictEqual(each, old)),
  )
  if (revoked.length > 0) await admin.deleteAcls({ filters: revoked })
  for (const { principal, resourceName } of revoked) {
    console.error(
      `Deleted an ACL of ${principal} on ${resourceName}, which this run does not grant.`,
    )
  }
  await admin.disconnect()
}

async function aclsOf(admin: Admin): Promise<AclEntry[]> {
  const { resources } = await admin.describeAcls({
    resourceType: kafkajs.AclResourceTypes.ANY,
    resourcePatternType: kafkajs.ResourcePatternTypes.ANY,
    operation: kafkajs.AclOperationTypes.ANY,
    permissionType: kafkajs.AclPermissionTypes.ANY,
  })
  return resources.flatMap(({ acls, ...resource }) => acls.map((acl) => ({ ...resource, ...acl })))
}

function topicAcls(role: string, { reads = [], writes = [] }: Permissions): AclEntry[] {
  return [
    ...reads.map((topic) => allow(role, READ, TOPIC, topic)),
    ...writes.map((topic) => allow(role, WRITE, TOPIC, topic)),
  ]
}

function allow(
  role: string,
  operation: AclEntry['operation'],
  resourceType: AclEntry['resourceType'],
  resourceName: string,
): AclEntry {
  return {
    principal: `User:${role}`,
    host: '*',
    permissionType: kafkajs.AclPermissionTypes.ALLOW,
    operation,
    resourceType,
    resourceName,
    resourcePatternType: LITERAL,
  }
}
