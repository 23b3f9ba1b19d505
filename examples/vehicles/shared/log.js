// Each service logs JSON lines to standard output. shipper.js sends them to Kafka.
const at = (level) => (message) => console.log(JSON.stringify({ time: Date.now(), level, message }))

export const log = { info: at('info'), warn: at('warn'), error: at('error') }
