// What the handlers derived from one image of the metadata, kept until there is another one.
import type { MetadataImage } from '../controller/image.ts'
import { KeptTopics } from './kept-topics.ts'

export interface ImageCache {
  /** The live broker ids on one listener: Metadata asks for them once per partition. */
  liveIds: {
    readonly image: MetadataImage | null
    readonly listener: string
    readonly ids: ReadonlySet<number>
  }
  /** All topics, as Metadata tells them. */
  readonly topics: KeptTopics
}

export function imageCache(): ImageCache {
  return {
    liveIds: { image: null, listener: '', ids: new Set() },
    topics: new KeptTopics(),
  }
}
