// The types of wasm-code.js, which the build generates (scripts/wasm.mjs).

/** The WebAssembly modules in base64. */
export const CODE: Record<'blocks' | 'blocksWithoutVectors' | 'zstd', () => string>
/** Returns polywasm's replacement for the global `WebAssembly`. */
export function loadPolyfill(): unknown
