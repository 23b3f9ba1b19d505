// The scenarios that need clusters with an authorizer.
import type { Scenario } from '../trial.ts'
import { cluster, configurations, topicChanges } from './administration.ts'
import { groups } from './groups.ts'
import { records, topics, unacknowledged } from './records.ts'
import { tokens } from './tokens.ts'
import { transactions } from './transactions.ts'
import { unlisted } from './unlisted.ts'

export const securityScenarios: readonly Scenario[] = [
  records,
  unacknowledged,
  topics,
  groups,
  transactions,
  topicChanges,
  configurations,
  cluster,
  tokens,
]

/** The scenarios that need allow.everyone.if.no.acl.found. */
export const unlistedScenarios: readonly Scenario[] = [unlisted]
