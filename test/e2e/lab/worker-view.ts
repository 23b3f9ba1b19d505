// Tracks the cluster's state from the worker's reports, so that a test can turn a lesson's `do:`
// lines into actions. Runs in the lab page.
import type { WorkerCommand, WorkerReport } from '../../../src/addons/lab/worker-protocol.ts'
import { TableStore } from '../../../src/addons/lab/tables.ts'

let book = new TableStore()
let opened = new AbortController()

export const viewNow = () => book.view

Worker.prototype.postMessage = new Proxy(Worker.prototype.postMessage, {
  apply(post, worker: Worker, words: [WorkerCommand]) {
    if (words[0].kind === 'open') {
      opened.abort()
      opened = new AbortController()
      book = new TableStore()
      const hear = ({ data }: MessageEvent<WorkerReport>) => {
        for (const event of data.kind === 'played' ? data.events : []) book.learn(event.changes)
      }
      worker.addEventListener('message', hear, { signal: opened.signal })
    }
    return Reflect.apply(post, worker, words)
  },
})
