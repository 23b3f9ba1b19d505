// `samsa run -- COMMAND` runs a command with an in-memory broker that lives as long as the command.
// With --chaos, it runs the command again for each hazard.
//
// On SIGTERM, it ends the command and its leftover processes, except daemons that have their own
// session.
import process from 'node:process'
import { usageFailure } from '../../../base/start-failure.ts'
import { configOf } from '../../testing/brokers/project.ts'
import { PasswordMask } from '../../testing/trace/password-mask.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { splitCommand } from '../shared/child-command.ts'
import type { CommandContext } from '../shared/context.ts'
import { warnOfIgnoredVariables } from '../shared/ignored-variables.ts'
import {
  TEST_ADD_ON_OPTIONS,
  TEST_KAFKA_OPTIONS,
  testBrokerOptions,
} from '../shared/test-broker-options.ts'
import { version } from '../shared/version.ts'
import { CHAOS_OPTIONS, chaosPlan } from './chaos/chaos-options.ts'
import { withoutPasswords } from './chaos/repeat-command.ts'
import { conclude, type RunOutcome } from './conclusion.ts'
import { needsMqtt, needsRegistry, parseProjectVariable } from './project-variables.ts'
import { type RunReport, writeReport } from './report-file.ts'
import { type Progress, type Run, runRounds } from './rounds.ts'
import { containerOptions, TESTCONTAINERS_OPTIONS } from './testcontainers-options.ts'
import { WorkerSearch } from './worker-search.ts'
import { startFailureOf } from '../shared/start-failure-of.ts'

export const runDeclaration = {
  name: 'run',
  summary:
    'Run a command, such as your tests, with a temporary in-memory broker in ' +
    "KAFKA_BOOTSTRAP_SERVERS. It has the project's settings, topics and schemas",
  operands: ['--', 'COMMAND...'],
  options: {
    ...TEST_KAFKA_OPTIONS,
    user: {
      ...TEST_KAFKA_OPTIONS.user,
      doc: 'Require SASL and create this user (repeatable)',
    },
    tls: {
      type: 'boolean',
      doc: 'Require TLS, with the CA in KAFKA_SSL_CA_LOCATION',
    },
    env: {
      type: 'string',
      multiple: true,
      value: 'NAME[=TEMPLATE]',
      brief: "Also set NAME to the broker's address (repeatable)",
      doc:
        "Set the variable NAME to the broker's address, or to TEMPLATE with {servers}, {host}, " +
        "{port}, {registry} (the schema registry's URL), {registry-port}, {mqtt} (the MQTT " +
        "port's URL) and {mqtt-port} replaced (repeatable)",
    },
    shared: {
      type: 'boolean',
      brief: 'Give all test workers one broker (default: one each)',
      doc:
        'Share one broker among the parallel workers of a test runner such as Jest or ' +
        'pytest-xdist (default: one broker per worker)',
    },
    'fail-on-findings': {
      type: 'boolean',
      heading: 'Results',
      brief: 'Exit with code 1 on probable bugs in your Kafka clients',
      doc:
        'Exit with code 1 if the command passes but the broker reports findings, which are ' +
        'probable bugs in your Kafka clients (default: only print the findings)',
    },
    strict: {
      type: 'boolean',
      brief:
        'Exit with code 1 if the command used no broker, its commits look wrong, or a hazard changed what it wrote',
      doc:
        'Exit with code 1 after a warning: the command used no broker, its commits look wrong, ' +
        'or a hazard changed what it wrote (default: only print the warning)',
    },
    report: {
      type: 'string',
      value: 'FILE',
      doc: 'Write the results and findings to FILE as JSON',
    },
    trace: {
      type: 'string',
      value: 'DIR',
      brief:
        'Write an HTML timeline of each failed test to DIR. It includes the keys and values of records',
      doc:
        'Write an HTML timeline of each failed test to DIR, or else one of the whole run. It ' +
        'includes the keys and values of records',
    },
    ...TEST_ADD_ON_OPTIONS,
    'schema-registry': {
      type: 'boolean',
      doc: 'Start a schema registry, and set SCHEMA_REGISTRY_URL',
      heading: 'Schema registry and MQTT',
    },
    mqtt: {
      type: 'boolean',
      doc: 'Open an MQTT port, and set MQTT_URL',
    },
    ...CHAOS_OPTIONS,
    ...TESTCONTAINERS_OPTIONS,
  },
  examples: [
    'samsa run -- npm test',
    'samsa run --chaos-basic -- pytest',
    'samsa run --topic orders:3 -- pytest -x',
    'samsa run --testcontainers -- mvn test',
  ],
} as const satisfies CommandDeclaration

export async function run(context: CommandContext, words: readonly string[]): Promise<number> {
  const request = await parseRun(context, words)
  warnOfIgnoredVariables(context, 'SAMSA_SHORTCUTS')
  const progress: Progress = { rounds: [] }
  const report = (ending?: RunOutcome): void => {
    if (request.reportFile === undefined) return
    writeReport(context, request.reportFile, reportOf(request, progress, ending))
  }
  // Write the report now, to reject a bad path early and to replace the report of an earlier run.
  report()
  try {
    if (request.traceFolder !== undefined) {
      const { TraceFiles } = await import('./trace-files.ts')
      progress.traces = new TraceFiles(context, request.traceFolder, request.mask)
    }
    await runRounds(context, request, progress, report)
    progress.tracesText = progress.traces?.write(progress.rounds) ?? ''
  } catch (error) {
    const failure = startFailureOf(error)
    if (failure) report({ outcome: 'error', exitCode: failure.exitCode, error: failure.message })
    throw error
  } finally {
    progress.traces?.close()
  }
  const ending = await conclude(context, request, progress)
  // Without --chaos, the exit code is kept, because a signal is the normal way to stop a server.
  const isInterrupted = progress.rounds[0]?.outcome === 'interrupted'
  report(isInterrupted ? { ...ending, outcome: 'interrupted' } : ending)
  return ending.exitCode
}

/** Without `ending`, the report says that the run is still in progress. */
function reportOf(request: Run, progress: Progress, ending?: RunOutcome): RunReport {
  return request.mask.data<RunReport>({
    version: version(),
    command: withoutPasswords(request.given).command,
    ...(ending ?? { outcome: 'running', exitCode: null }),
    rounds: progress.rounds,
    findings: progress.calm?.findings ?? [],
    warnings: progress.calm?.warnings ?? [],
    ...progress.chaos,
  })
}

/** Rejects with StartFailure. */
async function parseRun(context: CommandContext, words: readonly string[]): Promise<Run> {
  const { own: flags, command } = splitCommand(runDeclaration, words)
  if (command.length === 0) {
    throw usageFailure('Missing command. Pass it after --, for example: samsa run -- npm test')
  }
  const { options } = parseArguments({ ...runDeclaration, operands: [] }, flags)
  const variables = options.env.map(parseProjectVariable)
  const brokerFlags = {
    ...options,
    'schema-registry': options['schema-registry'] || variables.some(needsRegistry),
    mqtt: options.mqtt || variables.some(needsMqtt),
  }
  const kafkaOptions = {
    ...(await testBrokerOptions(context, brokerFlags, 'run')),
    // The choice also holds for the fixtures that the command starts.
    ...(options['no-project'] && { project: false }),
  }
  const config = configOf(kafkaOptions)
  const areFindingsOff = /^\s*false\s*$/i.test(config['samsa.findings.enable'] ?? '')
  if (options['fail-on-findings'] && areFindingsOff) {
    throw usageFailure(
      'Cannot use --fail-on-findings with samsa.findings.enable=false. Remove one of them.',
    )
  }
  const containerSettings = containerOptions(options)
  const programs = options.shared ? undefined : await context.programs()
  let testcontainers: Run['testcontainers']
  if (containerSettings !== undefined) {
    const { Testcontainers, warnAboutIgnoredOptions } = await import('./testcontainers.ts')
    warnAboutIgnoredOptions(context, options)
    testcontainers = new Testcontainers(context, containerSettings, kafkaOptions.config)
  }
  return {
    command,
    search: programs && new WorkerSearch(programs, context),
    testcontainers,
    kafkaOptions,
    isShared: options.shared,
    variables,
    given: { program: context.program, flags, command, platform: process.platform },
    mask: new PasswordMask(kafkaOptions.users, {
      ...config,
      ...Object.fromEntries(variables.map(({ name, template }) => [name, template])),
    }),
    plan: chaosPlan(options),
    failsOnFindings: options['fail-on-findings'],
    isStrict: options.strict,
    reportFile: options.report,
    traceFolder: options.trace,
  }
}
