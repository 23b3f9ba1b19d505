// Prints each file that Flume has closed in HDFS, with its lines, until Ctrl-C.
import { setTimeout as sleep } from 'node:timers/promises'
import { closedFiles, linesOf } from './hdfs.js'

const printed = new Set()
for (;;) {
  for (const path of await closedFiles()) {
    if (!printed.has(path)) console.log([path, ...(await linesOf(path))].join('\n  '))
    printed.add(path)
  }
  await sleep(1000)
}
