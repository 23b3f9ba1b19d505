// The cases for hook-order.cjs, and the checks of its output.
import assert from 'node:assert/strict'

export interface HookCase {
  readonly name: string
  /** Where the afterAll hook is. `between` adds two more fixtures, and `returned` is for Vitest. */
  readonly position: 'above' | 'below' | 'between' | 'returned'
  readonly outcome: 'passes' | 'throws' | 'hangs' | 'stops'
  /** A consumer that the test starts is disconnected by the hook, or left running. */
  readonly client: 'none' | 'disconnected' | 'left'
  readonly port: number
}

export function hookCase(
  position: HookCase['position'],
  outcome: HookCase['outcome'],
  client: HookCase['client'],
  port = 0,
): HookCase {
  const name = [position, outcome, client, port === 0 ? 'free' : 'fixed'].join('-')
  return { name, position, outcome, client, port }
}

/**
 * Returns every case. Half of them have a fixed port, which each must free for the next. Those
 * without a client use `fixedPort + 1`, because a consumer that was left running may reconnect.
 */
export function allHookCases(positions: readonly HookCase['position'][], fixedPort: number) {
  return positions.flatMap((position) =>
    [0, fixedPort].flatMap((port) => [
      hookCase(position, 'passes', 'disconnected', port),
      hookCase(position, 'throws', 'disconnected', port),
      hookCase(position, 'stops', 'disconnected', port),
      ...(['passes', 'throws', 'hangs'] as const).flatMap((outcome) => [
        hookCase(position, outcome, 'none', port && port + 1),
        hookCase(position, outcome, 'left', port),
      ]),
    ]),
  )
}

export interface RunnerTraits {
  readonly warns: boolean
}

export function checkHookOrder(output: string, cases: readonly HookCase[], runner: RunnerTraits) {
  const lines = output.split(/\r?\n/)
  for (const { name, client } of cases) {
    const expected = [
      'the test passes',
      'the hook has a broker',
      ...(cases.length > 1 ? ['the port is closed'] : []),
    ].map((fact) => `${name}: ${fact}`)
    const facts = lines.filter((line) => line.startsWith(`${name}: `))
    assert.deepEqual(facts, expected, `Unexpected facts:\n${facts.join('\n')}\n\n${output}`)
    const warnings = lines.filter((line) => line.includes(`kafkajs in group ${name}. `))
    const count = runner.warns && client === 'left' ? 1 : 0
    assert.equal(warnings.length, count, `Expected ${count} warnings for ${name} in:\n${output}`)
  }
}
