// Changes a partition's folder on a stopped node. `SEEDS=1000 npx vitest run FILE` runs fresh seeds.
import { expect, test } from 'vitest'
import { seedsOf } from '../support/seeds.ts'
import { playChangedFolder } from './changed-folder.ts'

/** All nodes are killed before they have checkpointed a high watermark. */
const EARLY_KILL = 98

test.each([...seedsOf(1, 40, 2), EARLY_KILL])(
  'seed %i: a changed folder loses no record in silence',
  async (seed) => {
    const { failure, timeline } = await playChangedFolder(seed)
    expect(failure, timeline.join('\n')).toBeUndefined()
  },
)
