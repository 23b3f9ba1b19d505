// Writes the WebAssembly of the decoders, and its polyfill, into a source file that Git ignores.
// Strings need no file access, so they load in the same way in Node.js, in Jest and in a browser.
import { readFileSync, writeFileSync } from 'node:fs'

export const WASM_CODE = 'protocol/records/compression/wasm-code.js'
/** The embedded files. zstddec has no .wasm file, and its own loader is asynchronous. */
export const EMBEDDED = [
  'node_modules/zstddec/dist/zstddec-stream.mjs',
  'node_modules/polywasm/index.min.js',
]

export async function writeWasm(esbuild) {
  const { compile, parse } = await import('watr')
  const [zstddec, polywasm] = EMBEDDED.map((file) => readFileSync(file, 'utf8'))
  const blocks = readFileSync('protocol/records/compression/blocks.wat', 'utf8')
  const base64 = (source) => Buffer.from(compile(source)).toString('base64')
  const { code } = await esbuild.transform(polywasm, {
    format: 'iife',
    globalName: 'all',
    minify: true,
  })
  const text = `export const CODE = {
    blocks: () => '${base64(blocks)}',
    blocksWithoutVectors: () => '${base64(withoutVectors(parse(blocks)))}',
    zstd: () => '${/AGFzbQ[\w+/=]+/.exec(zstddec)[0]}',
  }
  export const loadPolyfill = () => Function(${JSON.stringify(`${code}return all.WebAssembly`)})()\n`
  writeFileSync(WASM_CODE, text)
}

/** Replaces each 16-byte copy with the equivalent memory.copy, because the polyfill has no SIMD. */
function withoutVectors(node) {
  if (!Array.isArray(node)) return node
  if (node[0] !== 'v128.store') return node.map(withoutVectors)
  const offset = ['i32.const', node.length === 4 ? node[1].replace('offset=', '') : '0']
  const [to, from] = [node.at(-2), node.at(-1).at(-1)].map((at) => ['i32.add', at, offset])
  return ['memory.copy', to, from, ['i32.const', '16']]
}
