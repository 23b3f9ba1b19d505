// The state of the form for new ACLs, its conversion to ACLs, and readable descriptions of ACLs.
import type { ResourceType } from '../../../../../protocol/acls.ts'
import type { Acl } from '../../contract.ts'

export interface AclForm {
  readonly principal: string
  /**
   * 'producer' and 'consumer' create the same ACLs as kafka-acls.sh with --producer and --consumer.
   */
  readonly role: 'producer' | 'consumer' | 'other'
  /**
   * The topic name, or the resource name if the role is 'other'. A trailing `*` makes it a prefix.
   */
  readonly name: string
  /** The consumer's group ID, or the producer's optional transactional ID. */
  readonly second: string
  readonly resourceType: ResourceType
  readonly operation: string
  readonly isDenied: boolean
  /** An empty string means all hosts. */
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

/** Returns the ACLs that the form describes, or an empty array if the form is incomplete. */
export function aclsOf(form: AclForm): Acl[] {
  const { role, resourceType, operation, isDenied } = form
  const who = form.principal.trim()
  const name = form.name.trim()
  const second = form.second.trim()
  const isOfCluster = role === 'other' && resourceType === 'CLUSTER'
  if (who === '' || (name === '' && !isOfCluster) || (role === 'consumer' && second === ''))
    return []
  const on = (type: ResourceType, text: string, ...operations: readonly string[]): Acl[] => {
    const isPrefix = text.length > 1 && text.endsWith('*')
    return operations.map((aclOperation) => ({
      principal: who.includes(':') ? who : `User:${who}`,
      host: form.host.trim() || '*',
      permission: role === 'other' && isDenied ? 'DENY' : 'ALLOW',
      operation: aclOperation,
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

/** Converts an enum name to a label. For example, DESCRIBE_CONFIGS becomes "Describe configs". */
export function wordOf(code: string): string {
  return code.charAt(0) + code.slice(1).toLowerCase().replaceAll('_', ' ')
}

/**
 * Describes an ACL's resource, such as "topic orders", "groups with the prefix shop-" or "all
 * topics".
 */
export function resourceText({ resourceType, resourceName, patternType }: Acl): string {
  const kind = wordOf(resourceType).toLowerCase()
  if (resourceType === 'CLUSTER') return 'the cluster'
  if (patternType === 'PREFIXED') return `${kind}s with the prefix ${resourceName}`
  return resourceName === '*' ? `all ${kind}s` : `${kind} ${resourceName}`
}
