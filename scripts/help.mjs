// Gives --help to the development scripts whose opening comment is their manual.
import { readFileSync, writeSync } from 'node:fs'

/**
 * Prints the script's opening comment and exits, if the command line asks for help.
 * @param {string} url The script's import.meta.url.
 */
export function exitOnHelp(url) {
  if (!process.argv.slice(2).some((word) => word === '--help' || word === '-h')) return
  const [comment = ''] = /^(\/\/.*\n)+/.exec(readFileSync(new URL(url), 'utf8')) ?? []
  writeSync(1, comment.replaceAll(/^\/\/ ?/gm, ''))
  process.exit(0)
}
