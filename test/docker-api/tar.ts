// Builds tar archives from the POSIX description of the format, independently of the code under test.

interface Entry {
  readonly name: string
  readonly text?: string | Buffer
  /** The type flag. Default: a regular file. */
  readonly type?: string
  readonly prefix?: string
  /** The text of the size field. Default: the real size. */
  readonly size?: string
}

export function tar(...entries: readonly Entry[]): Buffer {
  return Buffer.concat([...entries.map(blocksOf), Buffer.alloc(1024)])
}

function blocksOf({ name, text = '', type = '0', prefix = '', size }: Entry): Buffer {
  const content = Buffer.from(text)
  const blocks = Buffer.alloc(512 + Math.ceil(content.length / 512) * 512)
  blocks.write(name, 0, 100)
  blocks.write('0000644', 100)
  blocks.write(size ?? content.length.toString(8).padStart(11, '0'), 124)
  blocks.write(`        ${type}`, 148)
  blocks.write('ustar\u000000', 257)
  blocks.write(prefix, 345)
  const sum = blocks.reduce((total, byte) => total + byte, 0)
  blocks.write(`${sum.toString(8).padStart(6, '0')}\0`, 148)
  content.copy(blocks, 512)
  return blocks
}
