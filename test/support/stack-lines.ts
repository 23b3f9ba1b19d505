// Vitest applies source maps to stack traces only for modules that it loaded itself. This file
// applies them for modules loaded by load-source.mjs. Vitest runs it before each test file.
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
