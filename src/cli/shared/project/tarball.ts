// Writes an npm tarball. `npm pack` would start npm, which the project may not use, and run the
// `prepare` script, which an installed Samsa does not contain.
import { gzipSync } from 'node:zlib'
import { type Files, modeOf } from './files.ts'

export async function tarballOf(files: Files): Promise<Buffer> {
  const { packTar } = await import('../../../../base/bundled-tar.ts')
  // A fixed time keeps the tarball's checksum the same for the same files.
  const mtime = new Date(0)
  const entries = [...files].map(([name, body]) => ({
    header: { name: `package/${name}`, size: body.length, mode: modeOf(body), mtime },
    body,
  }))
  return gzipSync(await packTar(entries))
}
