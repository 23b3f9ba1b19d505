// Loaded into the broker with --require. On exit, it prints how long the event loop was blocked and
// how much CPU time the process used.
const { monitorEventLoopDelay } = require('node:perf_hooks')
const delay = monitorEventLoopDelay({ resolution: 1 })
delay.enable()
process.on('exit', () => {
  const ms = (nanoseconds) => (nanoseconds / 1e6).toFixed(1)
  process.stderr.write(
    `event loop held up: at most ${ms(delay.max)} ms, p99.9 ${ms(delay.percentile(99.9))} ms\n`,
  )
  const { user, system } = process.cpuUsage()
  process.stderr.write(`CPU of the process: ${Math.round((user + system) / 1000)} ms\n`)
})
