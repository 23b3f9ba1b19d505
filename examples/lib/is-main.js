// Lets a module be both a program and a library.
import { createRequire } from 'node:module'

/** Whether Node was started with this module. Pass `import.meta`. */
export function isMain({ url, filename }) {
  const started = process.argv[1]
  // The path may lead through a link, as node_modules/samsa can be, so resolve it as Node did.
  return started !== undefined && createRequire(url).resolve(started) === filename
}
