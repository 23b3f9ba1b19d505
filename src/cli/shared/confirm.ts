// Asks the user before a command deletes data.
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import type { CommandContext } from './context.ts'
import { Lines } from './lines.ts'

/** Rejects with StartFailure unless the user agrees. */
export async function confirm(context: CommandContext, action: string): Promise<void> {
  if (!context.isInteractive) {
    throw usageFailure(`Nothing was changed. Without a terminal, ${action} requires --yes.`)
  }
  context.error('Delete them? [y/N] ')
  const lines = new Lines()
  for await (const chunk of context.input()) {
    const [response] = lines.take(chunk)
    if (response === undefined) continue
    if (/^\s*y(es)?\s*$/i.test(Buffer.from(response).toString())) return
    break
  }
  throw new StartFailure('Nothing was changed.')
}
