// Writes a data directory whose MQTT sessions wait for records on kafka/TOPIC, which the port of
// releases up to 0.10.0 delivered without a route:
//
//   npx tsx test/release/write-kafka-prefix.ts CHECKOUT test/release/COMMIT PORT
//
// CHECKOUT is a built clone at the commit of the release. PORT and PORT + 1 must be free.
import { writeFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { programOutput, startProgram } from '../support/program.ts'
import { sleep } from '../support/until.ts'

const [checkout, target, port] = process.argv.slice(2) as [string, string, string]
const mqttPort = String(Number(port) + 1)
const data = path.join(target, 'kafka-prefix', 'node1')
const samsa = path.join(checkout, 'bin', 'samsa')
const args = [samsa, 'start', '--port', port, '--mqtt-port', mqttPort, '--data-dir', data]
args.push('--set', 'num.partitions=1', '-t', 'orders', '-t', 'payments')
const broker = startProgram(process.execPath, args, { logFile: path.join(tmpdir(), 'samsa.log') })
await broker.line(/started/, 60_000)

const subscribe = (line: string): Promise<string> =>
  programOutput('mosquitto_sub', `-h 127.0.0.1 -p ${mqttPort} -c -q 1 ${line}`.split(' '))
const produce = (topic: string, input: string): Promise<string> =>
  programOutput(process.execPath, [samsa, 'produce', topic, '-b', `localhost:${port}`], { input })

await produce('orders', 'earlier\n')
await subscribe('-i app -t kafka/orders -E')
await subscribe('-i logger -t # -E')
await produce('orders', 'queued\n')
await produce('payments', 'secret\n')
await sleep(1500)
await broker.stop()
for (const name of ['.gitignore', '.samsa-reserve']) await rm(path.join(data, name))
writeFileSync(path.join(target, 'kafka-prefix.json'), `{ "writtenAt": ${Date.now()} }\n`)
