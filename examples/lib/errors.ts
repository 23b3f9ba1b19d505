// Formats errors with their place in the example's code.
import { fileURLToPath } from 'node:url'

const PROJECT = new URL('..', import.meta.url)

/**
 * Returns the message of an error, and the stack frames that are in the project's own files. If
 * the error has a cause, such as the error that a callback threw, its frames are preferred.
 */
export function withLocation(error: Error, project = PROJECT): string {
  const roots = [project.href, fileURLToPath(project)]
  const isOwn = (line: string) =>
    /^\s+at /.test(line) &&
    roots.some((root) => line.includes(root) && !line.replace(root, '').includes('node_modules'))
  const frames = [error.cause, error]
    .map((each) => (each instanceof Error ? (each.stack ?? '').split('\n').filter(isOwn) : []))
    .find((found) => found.length > 0)
  return [error.message, ...(frames ?? [])].join('\n')
}
