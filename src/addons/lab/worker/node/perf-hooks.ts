// A browser replacement for node:perf_hooks.
const { performance } = globalThis
export { performance }
