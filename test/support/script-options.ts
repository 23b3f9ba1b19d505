// Parses the command line of a test script. A mistake ends the script with a message.
import { parseArgs, type ParseArgsConfig } from 'node:util'

export function parseOptions<Config extends ParseArgsConfig>(config: Config) {
  try {
    return parseArgs(config)
  } catch (error) {
    return exitWithUsageError((error as Error).message)
  }
}

export function integerOption(name: string, text: string, min = 0): number {
  if (/^\d+$/.test(text) && Number(text) >= min) return Number(text)
  return exitWithUsageError(
    `Invalid value '${text}' for --${name}: expected an integer from ${min}.`,
  )
}

export function exitWithUsageError(message: string): never {
  console.error(`${message}\nPass --help for usage.`)
  process.exit(2)
}
