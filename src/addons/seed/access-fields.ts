// Reads the `users` and `acls` sections of seed.yaml.
import {
  OPERATIONS,
  OPERATIONS_ON,
  PATTERN_TYPES,
  PERMISSIONS,
  RESOURCE_TYPES,
} from '../../../protocol/acls.ts'
import type { Acl } from '../../client/admin/acls.ts'
import { placeholderProblem } from '../../config/placeholder.ts'
import type { Field } from './field.ts'

/** The field that names the resource of an ACL, for each resource type. */
export const RESOURCE_FIELDS = {
  topic: 'TOPIC',
  group: 'GROUP',
  transactionalId: 'TRANSACTIONAL_ID',
  cluster: 'CLUSTER',
} as const

const RESOURCE_NAMES = Object.keys(RESOURCE_FIELDS) as (keyof typeof RESOURCE_FIELDS)[]
const ACL_FIELDS = ['principal', 'operations', 'patternType', 'permission', 'host'] as const
const CLUSTER_NAME = 'kafka-cluster'

export function readUsers(section: Field | undefined): Map<string, string> {
  return new Map(
    section?.entries().map(([name, field]) => {
      const given = field.isMap ? field.fields(['password']).password : field
      const password = field.required('password', given).text()
      const problem = password === '' ? 'The password is empty.' : placeholderProblem(password)
      return problem === undefined ? [name, password] : field.fail(problem)
    }),
  )
}

export function readAcls(section: Field | undefined): Acl[] {
  return section?.items().flatMap(readAcl) ?? []
}

function readAcl(field: Field): Acl[] {
  const fields = field.fields([...ACL_FIELDS, ...RESOURCE_NAMES])
  const [resource, other] = RESOURCE_NAMES.filter((name) => fields[name] !== undefined)
  if (resource === undefined || other !== undefined) {
    return field.fail(`An ACL needs exactly one of the fields ${RESOURCE_NAMES.join(', ')}.`)
  }
  const type = RESOURCE_FIELDS[resource]
  fields.cluster?.oneOf(['true'])
  const resourceName = type === 'CLUSTER' ? CLUSTER_NAME : fields[resource]!.text()
  if (resourceName === '') fields[resource]!.fail('The name is empty.')
  const principalField = field.required('principal', fields.principal)
  const principal = principalField.text()
  if (!/^[^:\s]+:\S/.test(principal)) {
    principalField.fail(`Invalid value '${principal}': expected TYPE:NAME, such as User:alice.`)
  }
  const operations = field.required('operations', fields.operations).items()
  if (operations.length === 0) field.fail('The list of operations is empty.')
  const pattern = fields.patternType?.oneOf(['LITERAL', 'PREFIXED']) ?? 'LITERAL'
  return operations.map((operation) => ({
    resourceType: RESOURCE_TYPES.indexOf(type),
    resourceName,
    patternType: PATTERN_TYPES.indexOf(pattern),
    principal,
    host: fields.host?.text() ?? '*',
    operation: OPERATIONS.indexOf(operation.oneOf(['ALL', ...OPERATIONS_ON[type]])),
    permissionType: PERMISSIONS.indexOf(fields.permission?.oneOf(['ALLOW', 'DENY']) ?? 'ALLOW'),
  }))
}
