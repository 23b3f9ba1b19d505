// The types of wasm-code.js, which the build generates (scripts/wasm.mjs).

/** Returns the bytes of each WebAssembly module. */
export const CODE: Record<'blocks' | 'blocksWithoutVectors' | 'zstd', () => Uint8Array>
/** Returns polywasm's replacement for the global `WebAssembly`. */
export function loadPolyfill(): unknown
