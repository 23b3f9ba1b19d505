// Broker keys for quotas and replication throttles.
import { int, javaClass, long, LONG_MAX } from './key.ts'

export const quotaKeys = {
  'alter.log.dirs.replication.quota.window.num': int(11, {
    min: 1,
    used: false,
    doc: 'Number of samples kept for the quota on moving replicas between log directories.',
  }),
  'alter.log.dirs.replication.quota.window.size.seconds': int(1, {
    min: 1,
    used: false,
    doc: 'Duration of each sample for the quota on moving replicas between log directories.',
  }),
  'client.quota.callback.class': javaClass(null, {
    used: false,
    doc: 'Java class that computes client quotas.',
  }),
  'controller.quota.window.num': int(11, {
    min: 1,
    doc:
      'Number of samples kept for the controller mutation quota, which limits topic creation ' +
      'and deletion.',
  }),
  'controller.quota.window.size.seconds': int(1, {
    min: 1,
    doc: 'Duration of each sample for the controller mutation quota.',
  }),
  'quota.window.num': int(11, { min: 1, doc: 'Number of samples kept for client quotas.' }),
  'quota.window.size.seconds': int(1, {
    min: 1,
    doc: 'Duration of each sample for client quotas.',
  }),
  'replication.quota.window.num': int(11, {
    min: 1,
    doc: 'Number of samples kept for the replication quota.',
  }),
  'replication.quota.window.size.seconds': int(1, {
    min: 1,
    doc: 'Duration of each sample for the replication quota.',
  }),
} as const

/**
 * Throttles, which are meant to be set dynamically. DescribeConfigs lists them only if they are
 * set.
 */
export const throttleKeys = {
  'leader.replication.throttled.rate': long(LONG_MAX, {
    min: 0,
    dynamic: 'cluster-wide',
    doc:
      'Maximum number of bytes per second that this broker sends to followers for throttled ' +
      'replicas.',
  }),
  'follower.replication.throttled.rate': long(LONG_MAX, {
    min: 0,
    dynamic: 'cluster-wide',
    doc:
      'Maximum number of bytes per second that this broker fetches from leaders for throttled ' +
      'replicas.',
  }),
  'replica.alter.log.dirs.io.max.bytes.per.second': long(LONG_MAX, {
    min: 0,
    dynamic: 'cluster-wide',
    doc: 'Maximum number of bytes per second for moving replicas between log directories.',
  }),
} as const
