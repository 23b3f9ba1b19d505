// Vitest maps the lines of a stack back to the source only for modules that it has loaded itself. This
// does it for those that came through load-source.mjs. Vitest runs this file before each file of tests.
import { findSourceMap } from 'node:module'

const ofVitest = Error.prepareStackTrace

function withSourceLines(error: Error, sites: NodeJS.CallSite[]): string {
  const stack = String(ofVitest?.(error, sites))
  return stack.replaceAll(/(file:\S+\.ts):(\d+):(\d+)/g, (place, url, line, column) => {
    const origin = findSourceMap(url)?.findOrigin(Number(line), Number(column))
    if (origin === undefined) return place
    return 'lineNumber' in origin ? `${url}:${origin.lineNumber}:${origin.columnNumber}` : place
  })
}

if (ofVitest !== undefined && ofVitest.name !== withSourceLines.name) {
  Error.prepareStackTrace = withSourceLines
}
