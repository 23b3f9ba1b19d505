// Writes the WebAssembly of the decoders, and its polyfill, into a source file that Git ignores.
// Strings need no file access, so they load in the same way in Node.js, in Jest and in a browser.
import { readFileSync, writeFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'

const WASM_CODE = 'protocol/records/compression/wasm-code.js'
/** The embedded files. zstddec has no .wasm file, and its own loader is asynchronous. */
export const EMBEDDED = [
  'node_modules/zstddec/dist/zstddec-stream.mjs',
  'node_modules/polywasm/index.min.js',
]

export async function writeWasm(esbuild) {
  const { compile, parse } = await import('watr')
  const [zstddec, polywasm] = EMBEDDED.map((file) => readFileSync(file, 'utf8'))
  const blocks = readFileSync('protocol/records/compression/blocks.wat', 'utf8')
  const { code } = await esbuild.transform(polywasm, {
    format: 'iife',
    globalName: 'all',
    minify: true,
  })
  const text = `import { zlib } from '../native.ts'
  export const CODE = {
    blocks: () => ${literal(compile(blocks))},
    blocksWithoutVectors: () => ${packed(compile(withoutVectors(parse(blocks))))},
    zstd: () => ${packed(Buffer.from(/AGFzbQ[\w+/=]+/.exec(zstddec)[0], 'base64'))},
  }
  export const loadPolyfill = () => Function(${packed(`${code}return all.WebAssembly`)})()\n`
  writeFileSync(WASM_CODE, text)
}

const literal = (bytes) => `Buffer.from('${Buffer.from(bytes).toString('base64')}', 'base64')`
/** Compresses the bytes, because every broker keeps its source text in memory. */
const packed = (bytes) => `zlib().gunzipSync(${literal(gzipSync(bytes, { level: 9 }))})`

/** Replaces each 16-byte copy with the equivalent memory.copy, because the polyfill has no SIMD. */
function withoutVectors(node) {
  if (!Array.isArray(node)) return node
  if (node[0] !== 'v128.store') return node.map(withoutVectors)
  const offset = ['i32.const', node.length === 4 ? node[1].replace('offset=', '') : '0']
  const [to, from] = [node.at(-2), node.at(-1).at(-1)].map((at) => ['i32.add', at, offset])
  return ['memory.copy', to, from, ['i32.const', '16']]
}
