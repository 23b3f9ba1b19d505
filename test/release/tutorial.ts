// A tutorial with ZooKeeper, in a folder that `samsa kafka-home` has created.
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { stablePort } from '../support/port.ts'
import { startProgram } from '../support/program.ts'

const PATIENCE_MS = 100_000

/** Starts ZooKeeper and a broker with their data in `home`, and lets `use` run client scripts. */
export async function withServers<Result>(
  home: string,
  use: (script: (line: string, input?: string) => string) => Result,
): Promise<Result> {
  const [zooKeeperPort, port] = [await stablePort(), await stablePort()]
  const start = (server: string, config: string, settings: readonly string[]) => {
    const shipped = readFileSync(path.join(home, 'config', config), 'utf8')
    writeFileSync(path.join(home, config), shipped + settings.join('\n'))
    const script = path.join(home, 'bin', `${server}-server-start.sh`)
    return startProgram(script, [config], { cwd: home, logFile: path.join(home, `${server}.out`) })
  }
  const zooKeeper = start('zookeeper', 'zookeeper.properties', [
    'dataDir=data/zookeeper',
    `clientPort=${zooKeeperPort}`,
  ])
  const broker = start('kafka', 'server.properties', [
    'log.dirs=data/kafka-logs',
    'log.retention.ms=-1',
    `zookeeper.connect=localhost:${zooKeeperPort}`,
    `listeners=PLAINTEXT://localhost:${port}`,
  ])
  try {
    await broker.line(/\[KafkaServer id=0\] started/, PATIENCE_MS)
    return use((line, input = '') => {
      const [name, ...words] = `${line} --bootstrap-server localhost:${port}`.split(' ')
      const options = { input, encoding: 'utf8', stdio: 'pipe', timeout: PATIENCE_MS } as const
      return execFileSync(path.join(home, 'bin', name), words, options)
    })
  } finally {
    await broker.stop()
    await zooKeeper.stop()
  }
}
