// Creates all topics and ACLs. The broker uses the token's `role` claim as the principal, so the ACLs are defined per
// role. `admin` is a super user. Owners and drivers have no permissions on the broker.
import kafkajs from 'kafkajs'
import { kafka } from './shared/kafka.js'

/** Event topics. Their records are deleted after a week. */
const STREAMS = [
  'obd',
  'obd-checkups',
  'refused',
  'unreadable',
  'readings',
  'checkups',
  'alerts',
  'advice',
  'notifications',
  'logs',
]
/** State topics. Compaction keeps the latest record for each key. */
const TABLES = ['users', 'passwords', 'places', 'devices', 'trips', 'alert-history', 'health', 'predictions']

const SERVICES = {
  login: { reads: ['users', 'passwords'] },
  users: { reads: ['users'], writes: ['users', 'passwords'] },
  places: { reads: ['places'], writes: ['places'] },
  devices: { reads: ['users', 'devices', 'trips', 'alert-history', 'health', 'predictions'], writes: ['devices'] },
  bridge: { reads: ['notifications'], writes: ['obd', 'obd-checkups', 'unreadable'] },
  registry: {},
  intake: { reads: ['obd', 'obd-checkups', 'devices'], writes: ['readings', 'checkups', 'refused', 'unreadable'] },
  rules: { reads: ['readings', 'devices'], writes: ['alerts'] },
  history: { reads: ['readings', 'alerts'], writes: ['trips', 'alert-history'] },
  health: { reads: ['checkups'], writes: ['health', 'advice', 'predictions'] },
  notify: { reads: ['alerts', 'advice'], writes: ['notifications'] },
  sink: { reads: ['readings', 'alerts'] },
  shipper: { writes: ['logs'] },
  indexer: { reads: ['logs'] },
  search: { reads: ['users'] },
}
// An ACL applies to a whole topic and not to individual keys, so only roles that may see every car get read access.
const PEOPLE = { support: { reads: ['alerts', 'advice', 'logs'] } }

const { AclOperationTypes: MAY, AclResourceTypes: ON, AclPermissionTypes, ResourcePatternTypes } = kafkajs
const { LITERAL, PREFIXED } = ResourcePatternTypes

function aclsOf(role, { reads = [], writes = [] }) {
  const allow = (operation, resourceType, resourceName, resourcePatternType = LITERAL) => ({
    principal: `User:${role}`,
    host: '*',
    permissionType: AclPermissionTypes.ALLOW,
    operation,
    resourceType,
    resourceName,
    resourcePatternType,
  })
  const acls = [
    ...reads.map((topic) => allow(MAY.READ, ON.TOPIC, topic)),
    ...writes.map((topic) => allow(MAY.WRITE, ON.TOPIC, topic)),
    allow(MAY.ALL, ON.GROUP, role),
  ]
  if (role in PEOPLE) return acls
  // A streams application prefixes its changelog topics and transactional IDs with its name, as in rules-cars-changelog
  // and rules-0_1.
  return [
    ...acls,
    allow(MAY.ALL, ON.TOPIC, `${role}-`, PREFIXED),
    allow(MAY.ALL, ON.TRANSACTIONAL_ID, `${role}-`, PREFIXED),
  ]
}

const compacted = [{ name: 'cleanup.policy', value: 'compact' }]
const admin = kafka.admin()
await admin.connect()
await admin.createTopics({
  topics: [
    ...STREAMS.map((topic) => ({ topic, numPartitions: 3 })),
    ...TABLES.map((topic) => ({ topic, numPartitions: 3, configEntries: compacted })),
  ],
})
await admin.createAcls({
  acl: Object.entries({ ...SERVICES, ...PEOPLE }).flatMap(([role, permissions]) => aclsOf(role, permissions)),
})
await admin.disconnect()
