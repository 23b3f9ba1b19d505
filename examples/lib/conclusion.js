// Ends the --verify run of an example that has a workspace.
import { readFileSync } from 'node:fs'
import { check, passedChecks, summary } from './checks.js'
import { exit } from './exit.ts'

/**
 * Fails if fewer than `minimum` checks have passed, or if the broker has warned about the example. `intended` matches a
 * warning about something that the example does on purpose.
 */
export async function conclude(workspace, minimum, intended) {
  const passed = passedChecks()
  if (passed < minimum) await check('all checks have run', () => passed, minimum, 0)
  const warnings = readFileSync(workspace.logFile('broker'), 'utf8').match(/^[\d:.]+ WARN {2}[a-z-]+$(\n .*)*/gm) ?? []
  const findings = warnings.map((text) => text.replaceAll(/\s+/g, ' ')).filter((text) => !intended?.test(text))
  await check('the broker has no warning about the example', () => findings, [], 0)
  summary()
  await exit(process.exitCode)
}
