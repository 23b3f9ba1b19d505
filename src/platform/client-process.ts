// Finds out whether the process behind a connection is still running. Only Linux can do that
// cheaply, because other systems would have to run lsof for every consumer.
import { basename } from 'node:path'
import process from 'node:process'
import type { Clock } from '../../base/clock.ts'
import { isRunningOnLinux, localPrograms } from './programs.ts'

type Socket = Readonly<Record<'local' | 'remote', { readonly port: number }>>
type ProcessState = 'running' | 'exited' | 'unknown'

/** A search takes several milliseconds, so it waits until the consumer has its first records. */
const SEARCH_DELAY_MS = 500
/** If more consumers than this join at once, the processes of the others stay unknown. */
const MAX_WAITING_SEARCHES = 16
/** These programs forward connections, so their lives say nothing about the client's. */
const RELAYS = new RegExp(
  '^(socat|nc|ncat|sshd?|kubectl|nginx|envoy|traefik|ngrok|stunnel4?|slirp4netns|pasta|' +
    'rootless(kit|port)|[\\w-]*proxy)\\b',
)

export function clientProcesses(clock: Clock): (socket: Socket) => () => ProcessState {
  let waiting = 0
  return ({ local, remote }) => {
    let isRunning: (() => boolean) | undefined
    const search = async (): Promise<void> => {
      const [holder] = await localPrograms().behind({ from: remote.port, to: local.port })
      // A test that has started the broker outlives the consumers that it simulates.
      if (holder === undefined || holder.pid === process.ppid) return
      if (RELAYS.test(basename(holder.words?.[0] ?? ''))) return
      isRunning = () => isRunningOnLinux(holder)
    }
    if (process.platform === 'linux' && waiting < MAX_WAITING_SEARCHES) {
      waiting++
      clock.at(clock.monotonic() + SEARCH_DELAY_MS, () => {
        waiting--
        search().catch(() => undefined)
      })
    }
    return () => (isRunning === undefined ? 'unknown' : isRunning() ? 'running' : 'exited')
  }
}
