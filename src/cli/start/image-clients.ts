// The two files of Bitnami's image with which the tools in a container log in: written at the start
// from its variables. A file that somebody else has put in their place stays as it is.
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { bitnamiClientFiles } from '../../config/image-security.ts'
import type { Logger } from '../../../base/logger.ts'
import { imageFiles } from '../shared/configuration.ts'
import type { CommandContext } from '../context.ts'

/** A file that cannot be written is no reason not to start. */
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
    if (code === undefined) throw error
    log.warn('producer.properties and consumer.properties for the tools cannot be written', {
      code,
    })
  }
}
