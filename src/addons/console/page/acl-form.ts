// The form for new ACLs, the ACLs that it stands for, and ACLs in words.
import type { ResourceType } from '../../../../protocol/acls.ts'
import type { Acl } from '../contract.ts'

export interface AclForm {
  readonly principal: string
  /** The first two give what kafka-acls gives with --producer and --consumer. */
  readonly role: 'producer' | 'consumer' | 'other'
  /** Of the topic, or with the role 'other' of the resource. A `*` at its end makes it a prefix. */
  readonly name: string
  /** The consumer's group, or the producer's transactional id if it has one. */
  readonly second: string
  readonly resourceType: ResourceType
  readonly operation: string
  readonly isDenied: boolean
  /** Empty: all. */
  readonly host: string
}

export const NEW_ACL: AclForm = {
  principal: '',
  role: 'consumer',
  name: '',
  second: '',
  resourceType: 'TOPIC',
  operation: 'ALL',
  isDenied: false,
  host: '',
}

/** None while the form lacks something. */
export function aclsOf(form: AclForm): Acl[] {
  const { role, resourceType, operation, isDenied } = form
  const [who, name, second] = [form.principal.trim(), form.name.trim(), form.second.trim()]
  const isOfCluster = role === 'other' && resourceType === 'CLUSTER'
  if (who === '' || (name === '' && !isOfCluster) || (role === 'consumer' && second === ''))
    return []
  const on = (type: ResourceType, text: string, ...operations: readonly string[]): Acl[] => {
    const isPrefix = text.length > 1 && text.endsWith('*')
    return operations.map((each) => ({
      principal: who.includes(':') ? who : `User:${who}`,
      host: form.host.trim() || '*',
      permission: role === 'other' && isDenied ? 'DENY' : 'ALLOW',
      operation: each,
      resourceType: type,
      resourceName: isPrefix ? text.slice(0, -1) : text,
      patternType: isPrefix ? 'PREFIXED' : 'LITERAL',
    }))
  }
  if (role === 'other') return on(resourceType, isOfCluster ? 'kafka-cluster' : name, operation)
  if (role === 'consumer') {
    return [...on('TOPIC', name, 'READ', 'DESCRIBE'), ...on('GROUP', second, 'READ')]
  }
  const ofId = second === '' ? [] : on('TRANSACTIONAL_ID', second, 'WRITE', 'DESCRIBE')
  return [...on('TOPIC', name, 'WRITE', 'DESCRIBE', 'CREATE'), ...ofId]
}

/** DESCRIBE_CONFIGS is "Describe configs". */
export function wordOf(code: string): string {
  return code.charAt(0) + code.slice(1).toLowerCase().replaceAll('_', ' ')
}

/** "topic orders", "groups that begin with shop-", "all topics". */
export function resourceText({ resourceType, resourceName, patternType }: Acl): string {
  const kind = wordOf(resourceType).toLowerCase()
  if (resourceType === 'CLUSTER') return 'the cluster'
  if (patternType === 'PREFIXED') return `${kind}s with the prefix ${resourceName}`
  return resourceName === '*' ? `all ${kind}s` : `${kind} ${resourceName}`
}
