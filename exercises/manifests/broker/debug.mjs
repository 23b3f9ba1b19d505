// Waits for a debugger before the broker starts. Each node needs its own port: 9229, 9230 and 9231.
// course/README.md shows how to use this file.
import inspector from 'node:inspector'
import { isMainThread } from 'node:worker_threads'

const firstPort = Number(process.env.DEBUG_PORT ?? 9229)
if (isMainThread) inspector.open(firstPort + Number(process.env.NODE_ID) - 1, '127.0.0.1', true)
