// Parses the command line of the comparison.
import { existsSync } from 'node:fs'
import path from 'node:path'
import { exitWithUsageError, integerOption, parseOptions } from '../../support/script-options.ts'
import { type Client, CLIENTS } from './clients.ts'
import { SCENARIOS } from './scenarios.ts'
import { MODES } from './targets.ts'

const USAGE = `Compare Samsa's defaults with Apache Kafka's.

Usage: npx tsx test/e2e/defaults/main.ts [OPTIONS]

  --samsa DIR          Test this built checkout (repeatable, default: this one)
  --target NAME,...    ${MODES.join(', ')}
  --client NAME,...    ${Object.keys(CLIENTS).join(', ')}
  --scenario NAME,...  ${Object.keys(SCENARIOS).join(', ')}
  --seed N             Choose the moments of the disturbances (default: 1)
  --lanes N            Run N clients at a time (default: 3)
  --verbose            Print the outcome of every cell`

export function readOptions() {
  const { values } = parseOptions({
    options: {
      samsa: { type: 'string', multiple: true, default: ['.'] },
      target: { type: 'string' },
      client: { type: 'string' },
      scenario: { type: 'string' },
      seed: { type: 'string', default: '1' },
      lanes: { type: 'string', default: '3' },
      verbose: { type: 'boolean' },
      help: { type: 'boolean' },
    },
  })
  if (values.help) {
    console.log(USAGE)
    process.exit(0)
  }
  for (const checkout of values.samsa)
    if (!existsSync(path.join(checkout, 'dist')))
      exitWithUsageError(`Invalid value '${checkout}' for --samsa: expected a built checkout.`)
  const scenarios = select('scenario', values.scenario, Object.keys(SCENARIOS))
  const pairs = select('client', values.client, Object.keys(CLIENTS) as Client[]).flatMap(
    (client) =>
      scenarios
        .filter((scenario) => SCENARIOS[scenario]!.clients.includes(client))
        .map((scenario) => ({ client, scenario })),
  )
  if (pairs.length === 0) exitWithUsageError('None of these clients runs these scenarios.')
  return {
    pairs,
    checkouts: values.samsa,
    modes: select('target', values.target, MODES),
    seed: integerOption('seed', values.seed),
    lanes: integerOption('lanes', values.lanes, 1),
    isVerbose: values.verbose === true,
  }
}

function select<Name extends string>(
  option: string,
  text: string | undefined,
  all: readonly Name[],
) {
  const names = (text?.split(',') ?? all) as readonly Name[]
  const unknown = names.find((name) => !all.includes(name))
  if (unknown !== undefined)
    exitWithUsageError(`Invalid value '${unknown}' for --${option}: expected ${all.join(', ')}.`)
  return names
}
