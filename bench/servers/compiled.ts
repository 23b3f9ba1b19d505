// Runs the compiled comparison servers: the sink, which only validates and writes and so shows the
// machine's limit, librdkafka's mock broker, and kfake. Each prints the port it chose and exits on
// SIGTERM.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { startProgram } from '../../test/support/program.ts'
import { compiled } from '../compile.ts'
import type { Place } from '../workload.ts'

export function compiledPlace(peer: 'sink' | 'mock' | 'kfake'): Place {
  // This may compile the server, which must not count as startup time.
  const binary = compiled(peer)
  const home = mkdtempSync(path.join(tmpdir(), `${peer}-bench-`))
  return {
    peer,
    port: undefined,
    dataDir: home,
    async start() {
      const logFile = path.join(home, 'server.log')
      const args = peer === 'sink' ? ['--dir', home] : []
      const program = startProgram(binary, args, { logFile, cwd: home })
      const said = await program.ready(/listening (\d+)/, 20_000)
      return {
        name: peer,
        bootstrap: { host: '127.0.0.1', port: Number(said[1]) },
        clusterId: '',
        pid: program.pid,
        dataDir: home,
        logFile,
        stop: async () => {
          await program.stop()
        },
        kill: () => program.kill(),
      }
    },
    remove: () => rmSync(home, { recursive: true, force: true }),
  }
}
