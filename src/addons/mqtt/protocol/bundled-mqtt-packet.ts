// Built as dist/mqtt-packet.cjs, which contains mqtt-packet and its dependencies. Only a process
// that serves or bridges MQTT loads it (docs/decisions/0021-jose-and-mqtt-packet-are-bundled.md).
export { generate, parser } from 'mqtt-packet'
