// A browser replacement for node:timers. The lab never waits for these, because its time is
// virtual.
const timers = {
  setTimeout: globalThis.setTimeout,
  clearTimeout: globalThis.clearTimeout,
  setImmediate: (run: () => void) => globalThis.setTimeout(run, 0),
}
export { timers as default }
