// Copies the log of a broker that kafka-server-start.sh started to server.log, where scripts
// written for Apache Kafka look for it.
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { SERVER_LOG_VARIABLE } from '../../config/kafka-layout.ts'
import type { CommandContext } from '../shared/context.ts'

/** At this size the file is renamed to server.log.1, which replaces the previous one. */
export const MAX_SERVER_LOG_BYTES = 5 * 1024 * 1024

export function withServerLog(context: CommandContext): CommandContext {
  const { environment, fs, machine } = context
  const path = environment[SERVER_LOG_VARIABLE]
  if (!path) return context
  return {
    ...context,
    log(text) {
      context.log(text)
      try {
        if ((fs.stat(path)?.size ?? 0) >= MAX_SERVER_LOG_BYTES) fs.rename(path, `${path}.1`)
        // The file is opened for each line, because several brokers may share and rotate it.
        machine.appendPrivateFile(path, text)
      } catch (error) {
        // The line is still on standard output.
        if (codeOf(error) === '') throw error
      }
    },
  }
}
