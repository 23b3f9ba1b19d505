// Browser replacements for Node.js globals. The bundler injects them wherever they are used.
import { Buffer as Polyfill } from 'buffer/'

type Call = (this: unknown, ...values: unknown[]) => unknown

const plain = Polyfill.prototype as unknown as Readonly<Record<'toString' | 'write' | 'copy', Call>>
const toPlainText = plain.toString
const { write: writePlain, copy: copyPlain } = plain
const { from: plainFrom } = Polyfill as unknown as Readonly<Record<'from', Call>>

/** The polyfill does not support base64url, which Kafka uses for IDs. */
const BASE64_URL = 'base64url'
const toBase64 = (text: string): string => text.replaceAll('-', '+').replaceAll('_', '/')

Object.assign(Polyfill.prototype, {
  // Node.js copies to any Uint8Array, but the polyfill only to a Buffer.
  copy(this: unknown, { buffer, byteOffset, length }: Uint8Array, ...rest: unknown[]): unknown {
    return copyPlain.call(this, plainFrom.call(Polyfill, buffer, byteOffset, length), ...rest)
  },
  toString(this: unknown, encoding?: string, start?: number, end?: number): unknown {
    if (encoding !== BASE64_URL) return toPlainText.call(this, encoding, start, end)
    const text = String(toPlainText.call(this, 'base64', start, end))
    return text.replaceAll('+', '-').replaceAll('/', '_').replace(/=+$/, '')
  },
  write(this: unknown, text: string, ...rest: unknown[]): unknown {
    if (rest.at(-1) !== BASE64_URL) return writePlain.call(this, text, ...rest)
    return writePlain.call(this, toBase64(text), ...rest.slice(0, -1), 'base64')
  },
})
Object.assign(Polyfill, {
  from(value: unknown, ...rest: unknown[]): unknown {
    if (rest[0] !== BASE64_URL) return plainFrom.call(Polyfill, value, ...rest)
    return plainFrom.call(Polyfill, toBase64(String(value)), 'base64')
  },
})

const made = Polyfill as unknown as typeof Buffer
export { made as Buffer }

export const process = {
  env: {} as Record<string, string>,
  platform: 'browser',
  arch: 'wasm',
  pid: 1,
  versions: { node: '26.0.0' },
  version: 'v26.0.0',
  memoryUsage: () => ({ rss: 0, heapUsed: 0, external: 0, arrayBuffers: 0 }),
  getBuiltinModule: (name: string): never => {
    throw new Error(`The module ${name} is not available in a browser`)
  },
}
