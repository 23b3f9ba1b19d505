// Warns if --start-time gives generated records timestamps that the topic's retention has passed.
import type { Client } from '../../client/index.ts'
import { printedCommand } from '../../client/printed-command.ts'
import { timestampRetentionMs } from '../../client/retention.ts'
import type { CommandContext } from '../shared/context.ts'
import { withProgramName } from '../shared/hints.ts'

/** Call this when the topic exists. It stays silent if it cannot read the topic's configuration. */
export async function warnOfOldTimestamps(
  context: CommandContext,
  client: Client,
  topic: string,
  startMs: number,
): Promise<void> {
  const retentionMs = await timestampRetentionMs(client, topic).catch(() => Infinity)
  if (context.clock.now() - startMs <= retentionMs) return
  const alter = printedCommand(
    client.target,
    'topics',
    'alter',
    topic,
    '--config',
    'retention.ms=-1',
  )
  context.error(
    'samsa: Retention may delete these records at once, because --start-time is older than ' +
      `the retention.ms of ${topic} (${retentionMs}). To keep them, run: ` +
      `${withProgramName(alter, context.program)}\n`,
  )
}
