// Writes a data directory with MQTT state, using a released version and Mosquitto's clients:
//
//   npx tsx test/release/write-mqtt.ts CHECKOUT test/release/COMMIT PORT
//
// CHECKOUT is a built clone at the commit of the release. PORT and PORT + 1 must be free.
import { writeFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { programOutput, startProgram } from '../support/program.ts'

const [checkout, target, port] = process.argv.slice(2) as [string, string, string]
const mqttPort = String(Number(port) + 1)
const routes = ['d/{key}/cmd <= commands', 'temp/+ => temp value=$.t', '# => all']
const scratch = await mkdtemp(path.join(tmpdir(), 'samsa-release-'))

const data = path.join(target, 'mqtt', 'node1')
const samsa = path.join(checkout, 'bin', 'samsa')
const args = [samsa, 'start', '--port', port, '--mqtt-port', mqttPort]
args.push('--data-dir', data, '--set', 'num.partitions=1')
args.push(...routes.flatMap((route) => ['--route', route]))
const broker = startProgram(process.execPath, args, { logFile: path.join(scratch, 'samsa.log') })
await broker.line(/started/, 60_000)

const mosquitto = (tool: 'pub' | 'sub', line: string): Promise<string> =>
  programOutput(`mosquitto_${tool}`, ['-h', '127.0.0.1', '-p', mqttPort, ...line.split(' ')])

await mosquitto('sub', '-i old -c -q 1 -t a/# -t d/old/cmd -E')
await mosquitto('sub', '-i two -c -q 2 -t a/# -E')
await mosquitto(
  'sub',
  '-i five -V 5 -c -x 86400 -q 1 -t a/# -E -D subscribe subscription-identifier 7',
)
await mosquitto('sub', '-i worker -c -q 1 -t $share/workers/jobs/+ -E')
await mosquitto('pub', '-q 1 -t a/1 -m delivered')
await mosquitto('sub', '-i old -c -q 1 -t a/# -C 1')
await mosquitto('pub', '-q 1 -t a/1 -m one')
await mosquitto('pub', '-q 2 -t a/2 -m two -V 5 -D publish user-property trace 42')
await mosquitto('pub', '-q 1 -t jobs/1 -m first')
await mosquitto('pub', '-q 2 -t jobs/2 -m second')
for (const qos of [0, 1, 2]) await mosquitto('pub', `-r -q ${qos} -t state/${qos} -m kept`)
await mosquitto('pub', '-r -q 1 -t state/gone -m kept')
await mosquitto('pub', '-r -q 1 -t state/gone -n')
await mosquitto('pub', '-r -q 1 -t temp/hall -m {"t":21.5,"h":40}')
const produce = [samsa, 'produce', 'commands', '-k', '=', '-b', `localhost:${port}`]
await programOutput(process.execPath, produce, { input: 'old=open\n' })
await broker.stop()
for (const name of ['.gitignore', '.samsa-reserve']) await rm(path.join(data, name))

const contents = { writtenAt: Date.now(), routes }
writeFileSync(path.join(target, 'mqtt.json'), `${JSON.stringify(contents, null, 2)}\n`)
await rm(scratch, { recursive: true })
