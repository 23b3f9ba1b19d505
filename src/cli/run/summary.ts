// Formats the notices, findings and warnings that `samsa run` prints on standard error.
import { joinShortened, plural } from '../../../base/number-text.ts'
import { type Finding, formatFinding, type Warning } from '../../telemetry/finding.ts'
import { notice } from '../shared/notice.ts'
import { LENIENCY_KEYS } from '../../config/leniencies.ts'

const MAX_TOPICS = 5

export function seconds(ms: number, decimals = 1): string {
  return `${(ms / 1000).toFixed(decimals)} s`
}

/** Returns '' if there are no findings. */
export function findingsText(findings: readonly Finding[]): string {
  if (findings.length === 0) return ''
  const list = findings.map((finding) => `${formatFinding(finding)}\n`).join('')
  return notice(`${plural(findings.length, 'finding')} (see docs/reference/findings.md)`) + list
}

/** Returns '' if there are no warnings. */
export function warningsText(warnings: readonly Warning[]): string {
  if (warnings.length === 0) return ''
  const list = warnings.map((warning) => `${formatFinding(warning)}\n`).join('')
  const section = warnings.every(({ kind }) => LENIENCY_KEYS.has(kind))
    ? 'lenient-defaults'
    : 'warnings'
  return (
    notice(`${plural(warnings.length, 'warning')} (see docs/reference/findings.md#${section})`) +
    list
  )
}

export function missingTopicsText(topics: readonly string[]): string {
  return notice(
    `Clients asked for ${plural(topics.length, 'topic')} that did not exist: ` +
      `${joinShortened(topics, MAX_TOPICS)}. Check the spelling, or create missing topics, as in ` +
      `--topic ${topics[0]}.`,
  )
}
