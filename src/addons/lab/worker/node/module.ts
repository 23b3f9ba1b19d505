// node:module: optional native parts do not load here, and their callers have a form of their own.

export function createRequire(): () => never {
  return () => {
    throw new Error('require() is not available in a browser')
  }
}
