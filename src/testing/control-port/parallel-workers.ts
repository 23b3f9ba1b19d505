// Keeps parallel test workers that share a broker from deleting each other's records. A worker
// names itself in the header Samsa-Worker, and counts as running while it has an open connection.
import type { IncomingMessage } from 'node:http'
import { usageFailure } from '../../../base/start-failure.ts'
import type { TestKafka } from '../kafka.ts'
import type { Route } from './route.ts'

/** The packages for Python and Java declare their topics before they reset the broker. */
const EXCLUSIVE_PATHS = ['/reset', '/declared-topics']

const SHARED =
  "Parallel test workers share this broker, and a reset would delete another worker's records. " +
  'Run the tests in one worker: --no-file-parallelism in Vitest, --runInBand in Jest, ' +
  '--test-concurrency=1 in node:test, or -n 0 in pytest. Or let `samsa run` give each worker its own ' +
  'broker: see "Parallel workers" in docs/guides/control-port.md.'

export class ParallelWorkers {
  readonly #workerBySocket = new Map<IncomingMessage['socket'], string>()
  /** The worker that has last reset each broker. */
  readonly #owners = new WeakMap<TestKafka, string>()

  /** Throws StartFailure if the request would disturb the tests of another running worker. */
  observe({ headers, socket }: IncomingMessage, { path }: Route, kafka: TestKafka): void {
    const worker = headers['samsa-worker']
    if (typeof worker !== 'string' || socket.destroyed) return
    if (!this.#workerBySocket.has(socket))
      socket.once('close', () => this.#workerBySocket.delete(socket))
    this.#workerBySocket.set(socket, worker)
    if (!EXCLUSIVE_PATHS.includes(path)) return
    const owner = this.#owners.get(kafka) ?? worker
    if (owner !== worker && [...this.#workerBySocket.values()].includes(owner))
      throw usageFailure(SHARED)
    this.#owners.set(kafka, worker)
  }
}
