// Starts a single combined node with a controller listener, to which the quorum scenarios connect.
// The quorum is either dynamic (`changing`) or static with kraft.version 0 (`fixed`).
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { startApache } from '../../apache-kafka/apache.ts'
import type { Cluster, Endpoint } from '../../apache-kafka/cluster.ts'
import { serverProperties } from '../../apache-kafka/node.ts'
import { stablePort } from '../../../support/port.ts'
import { programOutput } from '../../../support/program.ts'
import { startSamsa } from '../../apache-kafka/samsa.ts'

export interface LaunchedQuorum {
  readonly cluster: Cluster
  readonly controller: Endpoint
}

const HOST = '127.0.0.1'

export async function launchQuorum(
  program: 'apache' | 'samsa',
  voters: 'fixed' | 'changing',
  releaseVersion: string,
): Promise<LaunchedQuorum> {
  const controllerPort = await stablePort()
  const controller = { host: HOST, port: controllerPort }
  const standalone = voters === 'changing'
  if (program === 'apache') {
    const format = { releaseVersion, standalone }
    return { cluster: await startApache({ ...format, controllerPort }), controller }
  }
  const home = mkdtempSync(path.join(tmpdir(), 'samsa-quorum-'))
  const [dataDir, port] = [path.join(home, 'logs'), await stablePort()]
  const properties = path.join(home, 'server.properties')
  writeFileSync(properties, serverProperties({ dataDir, port, controllerPort, standalone }))
  const format = ['storage', 'format', '-t', 'b3JhY2xlLW9mLXNhbXNhMQ', '-c', properties]
  const more = ['--release-version', releaseVersion, ...(standalone ? ['--standalone'] : [])]
  await programOutput(process.execPath, ['bin/samsa', ...format, ...more])
  return { cluster: await startSamsa({ properties, dataDir, port }), controller }
}
