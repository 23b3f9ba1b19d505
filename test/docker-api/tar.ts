// Builds the tar archives that tests upload.
import { packTar, type TarHeader } from 'modern-tar'

interface Entry extends Pick<TarHeader, 'name' | 'type' | 'linkname'> {
  readonly text?: string | Buffer
}

export async function tar(...entries: readonly Entry[]): Promise<Buffer> {
  const files = entries.map(({ text = '', ...header }) => ({
    header: { ...header, size: Buffer.byteLength(text) },
    body: text,
  }))
  return Buffer.from(await packTar(files))
}
