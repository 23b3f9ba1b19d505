// Validates the option combinations of kafka-streams-groups. The messages, and the order of the
// checks, match Apache Kafka's tool.
import { ToolFailure, type ToolOptions } from './options.ts'
import { checkSingleTarget } from './reset-targets.ts'
import { rejectCombination, rejectUnavailable } from './tool-client.ts'

const SCOPES = ['all-groups', 'group']
const INPUTS = ['all-input-topics', 'input-topic']
const VIEWS = ['members', 'offsets', 'state']

/**
 * Throws ToolFailure if --members, --offsets, --state or --verbose is given without an action that
 * accepts it, or if --timeout is not an integer.
 */
export function checkDependentOptions(options: ToolOptions): void {
  const isShown = options.has('describe')
  const unavailable = [...VIEWS, 'verbose'].filter(
    (name) => !isShown && !(name === 'state' && options.has('list')),
  )
  rejectUnavailable(options, unavailable)
  options.number('timeout')
}

/** Throws ToolFailure if the options are missing or invalid for the chosen action. */
export function checkStreamsOptions(options: ToolOptions): void {
  const hasOption = (name: string): boolean => options.has(name)
  if (hasOption('describe')) checkDescribe(options)
  if (hasOption('delete')) {
    requireScope(options, 'delete')
    if (INPUTS.some(hasOption)) {
      const what = 'topic-specific offset deletion from a streams group'
      throw new ToolFailure(`Kafka Streams does not support ${what}.`)
    }
  }
  if (hasOption('delete-offsets')) checkDeleteOffsets(options)
  if (hasOption('reset-offsets')) checkReset(options)
  checkInternalTopics(options)
  if (!hasOption('reset-offsets') && (hasOption('execute') || hasOption('dry-run'))) {
    throw new ToolFailure('Only Option [reset-offsets] accepts [execute] or [dry-run]')
  }
  rejectCombination(options, 'group', ['all-groups', 'list'])
  rejectCombination(options, 'input-topic', ['list', 'describe'])
}

function fail(action: string, rest: string): never {
  throw new ToolFailure(`Option [${action}] ${rest}`)
}

function formatOptionNames(names: readonly string[]): string {
  return names.map((name) => `[${name}]`).join(', ')
}

function requireScope(options: ToolOptions, action: string): void {
  if (SCOPES.some((name) => options.has(name))) return
  fail(action, `takes one of these options: ${formatOptionNames(SCOPES)}`)
}

function checkDescribe(options: ToolOptions): void {
  requireScope(options, 'describe')
  if (VIEWS.filter((name) => options.has(name)).length > 1) {
    fail('describe', `takes at most one of these options: ${formatOptionNames(VIEWS)}`)
  }
  if (options.one('state') !== undefined) fail('describe', 'does not take a value for [state]')
}

function checkDeleteOffsets(options: ToolOptions): void {
  const groups = options.all('group')
  if (groups.length === 0 || !INPUTS.some((name) => options.has(name))) {
    fail(
      'delete-offsets',
      `takes the [group] and one of these options: ${formatOptionNames(INPUTS)}`,
    )
  }
  if (groups.length > 1) {
    const found = `[${groups.join(', ')}]`
    fail('delete-offsets', `supports only one [group] at a time, but found: ${found}`)
  }
}

function checkReset(options: ToolOptions): void {
  const isDone = options.has('execute')
  if (isDone && options.has('dry-run')) {
    fail('reset-offsets', 'only accepts one of [execute] and [dry-run]')
  }
  if (!isDone && !options.has('dry-run')) {
    fail('reset-offsets', 'takes the option: [execute] or [dry-run]')
  }
  requireScope(options, 'reset-offsets')
  checkSingleTarget(options)
}

function checkInternalTopics(options: ToolOptions): void {
  const isReset = options.has('reset-offsets')
  const isDone = isReset && options.has('execute')
  const all = 'delete-all-internal-topics'
  if (options.has(all)) {
    if (!isReset && !options.has('delete')) {
      fail(all, `takes one of these options: ${formatOptionNames(['delete', 'reset-offsets'])}`)
    }
    if (isReset && !isDone) fail(all, 'takes [execute] when [reset-offsets] is used.')
  } else if (options.has('delete-internal-topic') && !isDone) {
    fail('delete-internal-topic', 'takes [reset-offsets] when [execute] is used.')
  }
}
