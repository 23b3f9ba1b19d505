// A service prints its log as lines of JSON and knows nothing of where they go: shipper.js takes them to Kafka.
const at = (level) => (message) => console.log(JSON.stringify({ time: Date.now(), level, message }))

export const log = { info: at('info'), warn: at('warn'), error: at('error') }
