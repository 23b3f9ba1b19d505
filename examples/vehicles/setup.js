// All topics of the system, and who may read and write them. The broker names a client after the claim `role` of its
// token, so the ACLs are those of roles. `admin` is a super user; owners and drivers have no right at all.
import kafkajs from 'kafkajs'
import { kafka } from './shared/kafka.js'

/** What has happened. Records go after a week. */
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
/** How things are. Compaction keeps the latest record of each key. */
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
// An ACL knows topics and no keys, so only a role that may see every car reads a topic.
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
  // A streams application names its changelogs and transactions after itself: rules-cars-changelog, rules-0_1.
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
  acl: Object.entries({ ...SERVICES, ...PEOPLE }).flatMap(([role, rights]) => aclsOf(role, rights)),
})
await admin.disconnect()
