// The services log routine events as JSON lines, which the shipper sends to Kafka. For a problem
// that belongs in the terminal too, they use `logWarning` of lib/service.ts.

export const log = {
  info: (message: string) => write('info', message),
  /** Logs a client's mistake, such as a rejected request. */
  warn: (message: string) => write('warn', message),
}

function write(level: string, message: string): void {
  console.log(JSON.stringify({ time: Date.now(), level, message }))
}
