// In a container that is configured with Bitnami's KAFKA_CFG_* variables, writes
// producer.properties and consumer.properties at startup, as Bitnami's image does, so that tools in
// the container can authenticate. A file that the user has replaced is left unchanged.
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { bitnamiClientFiles, imageFiles } from '../../config/image-security.ts'
import type { Logger } from '../../../base/logger.ts'
import type { CommandContext } from '../shared/context.ts'

/**
 * Writes producer.properties and consumer.properties. A file system error is only logged, and does
 * not prevent startup.
 */
export function writeClientFiles(
  { environment, fs }: CommandContext,
  log: Pick<Logger, 'warn'>,
): void {
  if (environment['SAMSA_CONTAINER'] !== 'true') return
  try {
    for (const [path, text] of bitnamiClientFiles(environment, imageFiles(fs))) {
      writeFile(fs, path, Buffer.from(text))
    }
  } catch (error) {
    const code = codeOf(error)
    if (code === '') throw error
    log.warn(
      'Cannot write producer.properties and consumer.properties, which command-line tools in ' +
        'the container use to authenticate',
      { code },
    )
  }
}
