// Caches values that handlers derive from a metadata image, until the next image is published.
import type { MetadataImage } from '../controller/image.ts'
import { KeptTopics } from './kept-topics.ts'

export interface ImageCache {
  /** The live broker IDs on one listener. Metadata needs them for every partition. */
  liveIds: {
    readonly image: MetadataImage | null
    readonly listener: string
    readonly ids: ReadonlySet<number>
  }
  /** All topics, encoded for Metadata responses. */
  readonly topics: KeptTopics
}

export function imageCache(): ImageCache {
  return {
    liveIds: { image: null, listener: '', ids: new Set() },
    topics: new KeptTopics(),
  }
}
