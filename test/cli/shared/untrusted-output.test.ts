// Tests that a group ID cannot control the terminal through any command that prints it.
import { afterAll, beforeAll, expect, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import { drawScreen } from '../../../src/cli/shared/screen.ts'
import { withEscapedOutput } from '../../../src/cli/shared/untrusted-output.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { fakeContext } from '../fake-context.ts'

const GROUP = 'g\x1b[31m\x9b\u202e'
const ESCAPED = String.raw`g\u001b[31m\u009b\u202e`
let kafka

async function run(line: string, isOutputTerminal = true) {
  const context = fakeContext({
    network: async () => tcpNetwork(),
    clock: systemClock(),
    isOutputTerminal,
  })
  const words = line.replace('GROUP', GROUP).split(' ')
  await runCommand(context, [...words, '--bootstrap-server', kafka.bootstrapServers])
  return context.printed.out + context.printed.error
}

beforeAll(async () => {
  kafka = await startKafka({ topics: { t: 1 } })
  await run('groups reset GROUP --topic t --to-earliest')
})
afterAll(() => kafka.stop())

test.each([
  'groups --json',
  'groups reset GROUP2 --topic t --to-earliest --dry-run',
  'groups describe GROUP --json',
  'produce GROUP',
  'kafka groups --list',
  'kafka consumer-groups --list',
  'kafka consumer-groups --describe --all-groups',
  'kafka consumer-groups --reset-offsets --all-groups --all-topics --to-latest --dry-run',
])('%s escapes control characters on a terminal', async (line) => {
  const text = await run(line)
  expect(text).toContain(ESCAPED)
  expect(text.replaceAll('\n', '')).not.toMatch(/[\p{Cc}\p{Cf}]/u)
})

test('a pipe gets the exact ID', async () => {
  expect(await run('kafka consumer-groups --list', false)).toBe(`${GROUP}\n`)
})

test('a redrawn screen keeps only its own control sequences', () => {
  const context = fakeContext({ isOutputTerminal: true })
  drawScreen(withEscapedOutput(context), [GROUP])
  expect(context.printed.out).toBe(`\x1b[H${ESCAPED}\x1b[K\n\x1b[J`)
})
