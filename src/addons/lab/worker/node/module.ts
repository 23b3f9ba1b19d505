// A browser replacement for node:module. Optional native modules fail to load, so their callers use
// their fallbacks.

export function createRequire(): () => never {
  return () => {
    throw new Error('require() is not available in a browser')
  }
}
