// Type aliases for the decoded requests and responses of the controller.
import type { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import type { DeleteTopics } from '../../../protocol/api/20-delete-topics.ts'
import type { DescribeAcls } from '../../../protocol/api/29-describe-acls.ts'
import type { CreateAcls } from '../../../protocol/api/30-create-acls.ts'
import type { DeleteAcls } from '../../../protocol/api/31-delete-acls.ts'
import type { AlterConfigs } from '../../../protocol/api/33-alter-configs.ts'
import type { CreatePartitions } from '../../../protocol/api/37-create-partitions.ts'
import type { CreateDelegationToken } from '../../../protocol/api/38-create-delegation-token.ts'
import type { RenewDelegationToken } from '../../../protocol/api/39-renew-delegation-token.ts'
import type { ExpireDelegationToken } from '../../../protocol/api/40-expire-delegation-token.ts'
import type { AlterClientQuotas } from '../../../protocol/api/49-alter-client-quotas.ts'
import type { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import type { ElectLeaders } from '../../../protocol/api/43-elect-leaders.ts'
import type { AlterPartitionReassignments } from '../../../protocol/api/45-alter-partition-reassignments.ts'
import type { ListPartitionReassignments } from '../../../protocol/api/46-list-partition-reassignments.ts'
import type { AlterUserScramCredentials } from '../../../protocol/api/51-alter-user-scram-credentials.ts'
import type { AlterPartition } from '../../../protocol/api/56-alter-partition.ts'
import type { UpdateFeatures } from '../../../protocol/api/57-update-features.ts'
import type { BrokerRegistration } from '../../../protocol/api/62-broker-registration.ts'
import type { BrokerHeartbeat } from '../../../protocol/api/63-broker-heartbeat.ts'
import type { UnregisterBroker } from '../../../protocol/api/64-unregister-broker.ts'
import type { UnregisterController } from '../../../protocol/api/94-unregister-controller.ts'
import type { ControllerRegistration } from '../../../protocol/api/70-controller-registration.ts'
import type { AllocateProducerIds } from '../../../protocol/api/67-allocate-producer-ids.ts'
import type { AssignReplicasToDirs } from '../../../protocol/api/73-assign-replicas-to-dirs.ts'
import type { RequestOf, ResponseOf } from '../../../protocol/schema/message.ts'

export type CreateTopicsRequest = RequestOf<typeof CreateTopics>
export type CreateTopicsResponse = ResponseOf<typeof CreateTopics>
export type DeleteTopicsRequest = RequestOf<typeof DeleteTopics>
export type DeleteTopicsResponse = ResponseOf<typeof DeleteTopics>
export type DescribeAclsResponse = ResponseOf<typeof DescribeAcls>
export type CreateAclsRequest = RequestOf<typeof CreateAcls>
export type CreateAclsResponse = ResponseOf<typeof CreateAcls>
export type DeleteAclsRequest = RequestOf<typeof DeleteAcls>
export type DeleteAclsResponse = ResponseOf<typeof DeleteAcls>
export type AlterClientQuotasRequest = RequestOf<typeof AlterClientQuotas>
export type AlterClientQuotasResponse = ResponseOf<typeof AlterClientQuotas>
export type AlterConfigsRequest = RequestOf<typeof AlterConfigs>
export type AlterConfigsResponse = ResponseOf<typeof AlterConfigs>
export type CreatePartitionsRequest = RequestOf<typeof CreatePartitions>
export type CreatePartitionsResponse = ResponseOf<typeof CreatePartitions>
export type IncrementalAlterConfigsRequest = RequestOf<typeof IncrementalAlterConfigs>
export type UpdateFeaturesRequest = RequestOf<typeof UpdateFeatures>
export type UpdateFeaturesResponse = ResponseOf<typeof UpdateFeatures>
export type BrokerRegistrationRequest = RequestOf<typeof BrokerRegistration>
export type BrokerRegistrationResponse = ResponseOf<typeof BrokerRegistration>
export type ControllerRegistrationRequest = RequestOf<typeof ControllerRegistration>
export type ControllerRegistrationResponse = ResponseOf<typeof ControllerRegistration>
export type BrokerHeartbeatRequest = RequestOf<typeof BrokerHeartbeat>
export type BrokerHeartbeatResponse = ResponseOf<typeof BrokerHeartbeat>
export type AlterPartitionRequest = RequestOf<typeof AlterPartition>
export type AlterPartitionResponse = ResponseOf<typeof AlterPartition>
export type UnregisterBrokerRequest = RequestOf<typeof UnregisterBroker>
export type UnregisterBrokerResponse = ResponseOf<typeof UnregisterBroker>
export type UnregisterControllerRequest = RequestOf<typeof UnregisterController>
export type UnregisterControllerResponse = ResponseOf<typeof UnregisterController>
export type AssignReplicasToDirsRequest = RequestOf<typeof AssignReplicasToDirs>
export type AssignReplicasToDirsResponse = ResponseOf<typeof AssignReplicasToDirs>
export type AllocateProducerIdsRequest = RequestOf<typeof AllocateProducerIds>
export type AllocateProducerIdsResponse = ResponseOf<typeof AllocateProducerIds>
export type AlterUserScramCredentialsRequest = RequestOf<typeof AlterUserScramCredentials>
export type AlterUserScramCredentialsResponse = ResponseOf<typeof AlterUserScramCredentials>
export type CreateDelegationTokenRequest = RequestOf<typeof CreateDelegationToken>
export type CreateDelegationTokenResponse = ResponseOf<typeof CreateDelegationToken>
export type RenewDelegationTokenRequest = RequestOf<typeof RenewDelegationToken>
export type RenewDelegationTokenResponse = ResponseOf<typeof RenewDelegationToken>
export type ExpireDelegationTokenRequest = RequestOf<typeof ExpireDelegationToken>
export type ExpireDelegationTokenResponse = ResponseOf<typeof ExpireDelegationToken>
export type ElectLeadersRequest = RequestOf<typeof ElectLeaders>
export type ElectLeadersResponse = ResponseOf<typeof ElectLeaders>
export type AlterPartitionReassignmentsRequest = RequestOf<typeof AlterPartitionReassignments>
export type AlterPartitionReassignmentsResponse = ResponseOf<typeof AlterPartitionReassignments>
export type ListPartitionReassignmentsRequest = RequestOf<typeof ListPartitionReassignments>
export type ListPartitionReassignmentsResponse = ResponseOf<typeof ListPartitionReassignments>
