// Writes an npm tarball. `npm pack` cannot pack an installed Samsa, because npm 10 always runs the
// `prepare` script, which the package does not contain.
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
