// node:timers. Nothing in a lab waits for them: its time is virtual.
const timers = {
  setTimeout: globalThis.setTimeout,
  clearTimeout: globalThis.clearTimeout,
  setImmediate: (run: () => void) => globalThis.setTimeout(run, 0),
}
export { timers as default }
