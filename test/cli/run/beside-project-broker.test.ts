// Tests what `samsa run` says about the project's broker, which tests with fixed addresses reach.
import { expect, test } from 'vitest'
import { freePorts } from '../../support/port.ts'
import { samsaProgram } from '../../support/samsa-process.ts'
import { repository } from '../project/harness.ts'

test("names the project's services if the run's were not used, and its advice works", async () => {
  const port = await freePorts(2)
  const { run, ok, values, write } = await repository({
    'samsa.yaml': `port: ${port}\nschema-registry-port: ${port + 1}\nno-console: true\n`,
  })
  const samsa = [process.execPath, await samsaProgram()]
  const under = async (flags: string[], command: string[]) => {
    const { code, error } = await run(['run', ...flags, '--', ...command], { input: 'test' })
    return { code, error: error.replaceAll(/\s+/g, ' ') }
  }
  const toFixed = [...samsa, 'produce', 'orders', '-b', `localhost:${port}`]
  const listing = [...samsa, 'schemas', 'list']
  write(
    'both.mjs',
    `import { execFileSync } from 'node:child_process'
    for (const words of [['topics'], ['schemas', 'list']])
      execFileSync(process.execPath, [${JSON.stringify(samsa[1])}, ...words])`,
  )
  expect((await under([], listing)).error).not.toContain("project's broker")

  await ok('start --detach')
  const broker = `--port ${port}`
  const registry = `--schema-registry-port ${port + 1}`
  for (const [command, flags] of [
    [toFixed, `${broker} ${registry}`],
    [listing, broker],
    [[...samsa, 'topics'], registry],
  ] as const) {
    expect(await under([], [...command])).toEqual({
      code: 0,
      error: expect.stringMatching(
        `the project's broker is running at .* stop', and add ${flags}\\.`,
      ),
    })
  }
  expect(await under([], [process.execPath, 'both.mjs'])).toEqual({
    code: 0,
    error: 'No subjects. ',
  })

  const flags = `${broker} ${registry}`.split(' ')
  expect(await under(flags, toFixed)).toEqual({ code: 1, error: expect.stringContaining(" stop'") })
  await ok('stop')
  expect((await under(flags, toFixed)).code).toBe(0)
  await ok('start --detach')
  expect(await values('orders')).toEqual(['test'])
})
