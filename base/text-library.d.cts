// The types of text-library.cjs.
export function textLibrary(): typeof import('@exodus/bytes/encoding-lite.js')
