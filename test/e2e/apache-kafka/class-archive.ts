// Builds a JVM class data sharing archive of Apache Kafka's classes, which cuts the start-up time
// of a broker or tool by about 40%. It is stored next to the jars. Everything still works if the
// archive is missing or was built by another JVM.
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { archiveOf, type ApacheVersion } from './libs.ts'
import { formatStorage, serverProperties, startServer } from './node.ts'
import { stablePort } from '../../support/port.ts'

/** Allows time for the JVM to write the 60 MB archive after the broker has stopped. */
const STOP_MS = 60_000

/**
 * Builds the archive, unless it exists, by starting and stopping a broker. This takes about 10 s.
 */
export async function archiveClasses(version: ApacheVersion): Promise<void> {
  const archive = archiveOf(version)
  if (existsSync(archive)) return
  const home = mkdtempSync(path.join(tmpdir(), 'apache-classes-'))
  try {
    const dataDir = path.join(home, 'data')
    mkdirSync(dataDir)
    const properties = path.join(home, 'server.properties')
    const place = { dataDir, port: await stablePort(), controllerPort: await stablePort() }
    writeFileSync(properties, serverProperties(place))
    const fresh = `${archive}.${process.pid}`
    const node = { version, home, properties }
    await formatStorage(node, 'Y2xhc3Nlcy1vZi1rYWZrYQ')
    const server = await startServer({ ...node, jvm: [`-XX:ArchiveClassesAtExit=${fresh}`] })
    // A JVM that is killed while writing leaves a partial archive.
    const isWhole = (await server.stop(STOP_MS)) !== null && existsSync(fresh)
    if (isWhole) renameSync(fresh, archive)
    else rmSync(fresh, { force: true })
  } finally {
    rmSync(home, { recursive: true, force: true })
  }
}
