// The part of the cluster's metadata that the group coordinator reads.
import type { MetadataImage } from '../../controller/image.ts'

export type ClusterView = Pick<
  MetadataImage,
  'brokers' | 'features' | 'offset' | 'topicsById' | 'topicsByName'
>
