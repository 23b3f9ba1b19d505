// The controller's interface to the configuration layer: validating values, identifying list-valued
// keys and computing a topic's effective configuration. The composition root supplies the
// implementation.
import type { ApiError } from './api-error.ts'
import type { ConfigResource } from './configs.ts'

interface EffectiveConfig {
  readonly name: string
  readonly value: string | null
  readonly readOnly: boolean
  /** The numeric ID of the value's source, as in a DescribeConfigs response. */
  readonly configSource: number
  readonly isSensitive: boolean
}

export interface ConfigValidators {
  /**
   * Validates a change. `before` and `after` contain only the overrides. Returns undefined if
   * `after` is valid.
   */
  validate(
    resource: ConfigResource,
    after: ReadonlyMap<string, string>,
    before: ReadonlyMap<string, string>,
  ): ApiError | undefined
  isList(type: number, name: string): boolean
  /** Returns the built-in default, which APPEND and SUBTRACT modify if there is no override. */
  defaultValue(type: number, name: string): string | undefined
  /**
   * Returns every topic setting with its effective value, sorted by name, for the CreateTopics
   * response.
   */
  effectiveTopicConfigs(overrides: ReadonlyMap<string, string>): readonly EffectiveConfig[]
  /** These two methods return num.partitions and default.replication.factor. */
  defaultPartitions(): number
  defaultReplicationFactor(): number
  /**
   * Returns min.insync.replicas from this node's static configuration, ignoring dynamic overrides.
   */
  staticMinInsyncReplicas(): number
  /** Returns the effective unclean.leader.election.enable for a topic with these overrides. */
  uncleanLeaderElection(overrides: ReadonlyMap<string, string>): boolean
}
