// The web worker that executes one run, so that the page stays responsive.
import { RunExecutor } from './run-executor.ts'
import type { WorkerCommand, WorkerReport } from '../worker-protocol.ts'

interface WorkerScope {
  addEventListener(
    type: 'message',
    listener: (event: { readonly data: WorkerCommand }) => void,
  ): void
  postMessage(report: WorkerReport, options: object): void
}

const scope = globalThis as unknown as WorkerScope
const executor = new RunExecutor((report) => scope.postMessage(report, {}))
scope.addEventListener('message', ({ data }) => void executor.receive(data))
