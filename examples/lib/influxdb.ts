// Runs a private InfluxDB 1 server, if one is installed.
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { Influx } from './influx-client.ts'
import { findPrograms, HOMEBREW, installAdvice } from './installed.ts'
import type { Workspace } from './workspace.ts'

export const INSTALL_INFLUXDB = installAdvice({ apt: 'influxdb', brew: 'influxdb@1' })

/** Returns the program, or else a clause that says why there is none to use. */
export function findInfluxDb(): { influxd?: string; problem?: string } {
  const folders = HOMEBREW.map((prefix) => path.join(prefix, 'opt/influxdb@1/bin'))
  const found = findPrograms('influxd', folders)
  // Later versions have the same name, but other options and another API.
  const influxd = found.find((program) => {
    const { stdout } = spawnSync(program, ['version'], { encoding: 'utf8' })
    return /^InfluxDB v?1\./m.test(stdout)
  })
  if (influxd !== undefined) return { influxd }
  if (found.length === 0) return { problem: 'InfluxDB is not installed' }
  return { problem: `InfluxDB 1 is not installed, and ${found[0]} is another version` }
}

/** Creates the database, and passes its address to later programs in environment variables. */
export async function startInfluxDb(
  workspace: Workspace,
  influxd: string,
  database: string,
): Promise<void> {
  const address = `127.0.0.1:${await workspace.port('INFLUX_PORT', 8086)}`
  const backupAddress = `127.0.0.1:${await workspace.port('INFLUX_BACKUP_PORT', 8088)}`
  const folder = (name: string) => JSON.stringify(workspace.path('influxdb', name))
  const config = workspace.path('influxdb.conf')
  writeFileSync(
    config,
    `reporting-disabled = true
bind-address = "${backupAddress}"
[meta]
  dir = ${folder('meta')}
[data]
  dir = ${folder('data')}
  wal-dir = ${folder('wal')}
  query-log-enabled = false
[http]
  bind-address = "${address}"
  log-enabled = false
`,
  )
  await workspace.startServer('influxdb', [influxd, 'run', '-config', config], {
    ready: /Listening on HTTP/,
  })
  const url = `http://${address}`
  Object.assign(process.env, {
    INFLUX: url,
    INFLUX_BACKUP: backupAddress,
    INFLUX_DATABASE: database,
  })
  await new Influx(url, database).query(
    `create database ${database} with duration 7d shard duration 1d name kept`,
  )
}
