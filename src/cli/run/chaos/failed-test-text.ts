// Formats the failed tests of a round, each with its message and its hazard events.
import { plural } from '../../../../base/number-text.ts'
import { printable } from '../../../../base/printable.ts'
import { TERMINAL_COLUMNS, wrapped } from '../../../../base/wrap.ts'
import type { FailedTest, RoundResult } from './round-result.ts'
import { type Attribution, distinctEvents } from './test-events.ts'
import type { Problem } from './verdict.ts'

const INDENT = '    '
export const DETAIL_INDENT = '      '
const MAX_TESTS_SHOWN = 10
const MAX_PROBLEMS_SHOWN = 3
const MAX_MESSAGE_LINES = 6
/** Similar events read almost alike, so each outcome is shown once for a client and topic. */
const MAX_EVENTS_SHOWN = 4

const INTRODUCTIONS: Readonly<Record<Attribution, string>> = {
  exact: '',
  overlapping: 'Other tests ran at the same time, so this is only a candidate: ',
  earlier: 'Samsa recorded no event during this test. A candidate from before it: ',
  unknown: 'The time of this test is unknown, so this is only a candidate: ',
}

const AFTER_BROKEN_TEST =
  'Samsa recorded no event during this test, but an earlier test broke. Fix that test first, ' +
  'because this failure may be a consequence.'

export function failedTestLines(result: RoundResult): string[] {
  const { outcome, failedTests = [], problems = [] } = result
  const fresh = failedTests.filter(({ accepted }) => !accepted)
  const shown = fresh.slice(0, MAX_TESTS_SHOWN)
  const notes: string[] = []
  if (fresh.length > shown.length) {
    notes.push(`${plural(fresh.length - shown.length, 'more test')} failed (see --report).`)
  }
  if (fresh.length < failedTests.length) {
    notes.push(`${plural(failedTests.length - fresh.length, 'accepted test')} failed.`)
  }
  const footer = notes.flatMap((text) => paragraph(text))
  // The hazard is not to blame in the other outcomes, so they get no verdicts and no events.
  if (outcome !== 'failed') {
    const lines = shown.flatMap(({ name, message }) => [
      `${INDENT}Failed: ${printable(name)}`,
      ...messageLines(message.trimStart().split('\n', 1)[0]!),
    ])
    return [...lines, ...footer]
  }
  const unnamed = problems.slice(0, MAX_PROBLEMS_SHOWN)
  const linesFor = (verdict: Problem['verdict']): string[] => [
    ...shown.filter((test) => test.verdict === verdict).flatMap((test) => testLines(test, shown)),
    ...unnamed.filter((problem) => problem.verdict === verdict).flatMap(problemLines),
  ]
  return [...linesFor('broke'), ...linesFor('changed'), ...linesFor(null), ...footer]
}

function testLines(test: FailedTest, all: readonly FailedTest[]): string[] {
  const { name, verdict, message, repeated } = test
  const texts = followsBrokenTest(test, all) ? [AFTER_BROKEN_TEST] : eventTexts(test)
  if (!repeated) texts.push('This test failed in only one of two attempts.')
  return [
    `${INDENT}${verdict.toUpperCase().padEnd(7)}  ${printable(name)}`,
    ...messageLines(message),
    ...texts.flatMap((text) => paragraph(text, DETAIL_INDENT)),
  ]
}

/** A broken test often leaves a shared consumer or topic in a state that fails later tests. */
function followsBrokenTest(test: FailedTest, all: readonly FailedTest[]): boolean {
  const causes = all
    .filter(({ verdict, attribution }) => verdict === 'broke' && attribution === 'exact')
    .flatMap(({ events }) => events)
  return test.attribution === 'earlier' && test.events.some((event) => causes.includes(event))
}

function eventTexts({ attribution, events, eventCount }: FailedTest): string[] {
  const shown = distinctEvents(events).slice(0, MAX_EVENTS_SHOWN)
  const texts = shown.map(
    (event, i) =>
      (i === 0 || attribution === 'exact' ? INTRODUCTIONS[attribution] : 'Another candidate: ') +
      event.message,
  )
  if (shown.length === 0) texts.push('Samsa recorded no event during or before this test.')
  if (eventCount > shown.length) {
    const noun = attribution === 'exact' ? 'more event' : 'more candidate'
    texts.push(`${texts.pop()} (${plural(eventCount - shown.length, noun)})`)
  }
  return texts
}

function problemLines({ verdict, name, message }: Problem): string[] {
  if (verdict === null) return paragraph(message)
  const title = name === '' ? 'outside any test' : `${printable(name)}, outside any test`
  return [`${INDENT}${verdict.toUpperCase().padEnd(7)}  ${title}`, ...messageLines(message)]
}

/** Quotes the start of a runner's message, which can be long, and is complete in its own output. */
function messageLines(message: string): string[] {
  const indent = `${DETAIL_INDENT}| `
  const width = TERMINAL_COLUMNS - indent.length
  const lines = message
    .split(/\r?\n/)
    .filter((line) => line.trim() !== '')
    .flatMap((line) => wrapped(printable(line.replaceAll('\t', ' ').trimEnd()), width))
    .map((line) => (line.length > width ? `${line.slice(0, width - 3)}...` : line))
  const shown =
    lines.length > MAX_MESSAGE_LINES ? [...lines.slice(0, MAX_MESSAGE_LINES - 1), '...'] : lines
  return shown.map((line) => indent + line)
}

/** Client IDs and names come from the wire, so control characters are escaped. */
export function paragraph(text: string, indent = INDENT): string[] {
  return wrapped(printable(text), TERMINAL_COLUMNS - indent.length).map((line) => indent + line)
}
