// Decides where a starting broker records the IDs that it gives out.
import type { Logger } from '../../../base/logger.ts'
import { META_PROPERTIES } from '../../../storage/directory/identity.ts'
import { isSamePath, join } from '../../../storage/fs/path.ts'
import { directoryFailure } from '../../config/data-directory.ts'
import { exists } from '../../project/folder.ts'
import type { Registration } from '../background/serve.ts'
import type { CommandContext } from '../shared/context.ts'
import type { StartPlan } from './plan.ts'
import { UsedIds } from './used-ids.ts'

/** One instance serves every start of a process. */
export class IdKeeping {
  #inMemory: UsedIds | undefined

  /** Rejects with StartFailure. */
  async usedIds(
    context: CommandContext,
    plan: StartPlan,
    { isTaken, hasSocket }: Registration,
    log: Logger,
  ): Promise<UsedIds | undefined> {
    const { project, options, directory } = plan
    // Such a broker leaves no files, and it restarts within its process.
    if (project === undefined && options.memory && !options.detach)
      return (this.#inMemory ??= await UsedIds.inMemory(context.clock))
    // A second broker in the same project has other addresses, and so other clients.
    if (project === undefined ? !hasSocket : isTaken) return undefined
    const used = new UsedIds(context.fs, directory, log)
    await recordUnknownIds(context, plan, used)
    return used
  }
}

/** Data that an earlier release wrote has IDs, but no files that record them. */
async function recordUnknownIds(context: CommandContext, plan: StartPlan, used: UsedIds) {
  const { directory, options, config } = plan
  // Data in samsa-data can wait, because a later start that no longer opens it still finds it.
  const isOwn = isSamePath(directory, config.metadataDirectory)
  if ((isOwn || plan.project === undefined) && !options.memory) return
  const recorded = used.recorded()
  if (recorded.producers && recorded.schemas) return
  const formatted = (isOwn ? [directory] : [directory, config.metadataDirectory]).filter((each) =>
    exists(context, join(each, META_PROPERTIES)),
  )
  if (formatted.length === 0) return
  const { recordStoredIds } = await import('./stored-ids.ts')
  await recordStoredIds(context.fs, formatted, used, recorded).catch((error: unknown) => {
    throw directoryFailure(formatted.join(' or '), error)
  })
}
