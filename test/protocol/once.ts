import type { Message } from '../../protocol/schema/message.ts'

/**
 * Caches the reader or writer for each message version, because compiling one costs more than using
 * it.
 */
export function once<Made>(
  make: (message: Message, version: number) => Made,
): (message: Message, version: number) => Made {
  const made = new Map<Message, Made[]>()
  return (message, version) => {
    const versions = made.get(message) ?? []
    made.set(message, versions)
    return (versions[version] ??= make(message, version))
  }
}
