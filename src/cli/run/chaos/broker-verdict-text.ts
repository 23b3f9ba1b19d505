// Formats the verdicts of a round that the broker judges.
import { plural } from '../../../../base/number-text.ts'
import { maskedTopic } from '../../../testing/records/masking.ts'
import { type BrokerVerdict, isNewHarm } from './broker-verdict.ts'
import { DETAIL_INDENT, paragraph } from './failed-test-text.ts'
import type { RoundResult } from './round-result.ts'
import type { Detail } from './screen.ts'

export function brokerVerdictLines(
  result: RoundResult,
  acceptedFile: string,
  detail: Detail,
): string[] {
  const { brokerVerdicts: all = [], hazard, outcome } = result
  const rank = (one: BrokerVerdict): number => (isNewHarm(one) ? 0 : one.verdict === 'safe' ? 2 : 1)
  const distinct = new Map(all.map((one) => [`${one.verdict} ${maskedTopic(one.topic)}`, one]))
  const shown = [...distinct.values()].sort((a, b) => rank(a) - rank(b)).slice(0, detail.items)
  const lines = shown.flatMap((judged, index) => {
    const { verdict, topic, accepted, event } = judged
    const label = isNewHarm(judged) ? verdict.toUpperCase() : accepted ? 'accepted' : verdict
    const isExplained = index < detail.causes && (detail.hasBackground || verdict !== 'safe')
    const own = [
      `    ${label.padEnd(7)}  ${topic}`,
      ...(isExplained ? paragraph(event.message, DETAIL_INDENT) : []),
    ]
    if (outcome !== 'failed' || !isNewHarm(judged) || index > 0 || !detail.hasBackground) return own
    return [
      ...own,
      ...paragraph(
        `If that is intended, add this to "accepted" in ${acceptedFile}:`,
        DETAIL_INDENT,
      ),
      DETAIL_INDENT + JSON.stringify({ topic: maskedTopic(topic), hazard, reason: '' }),
    ]
  })
  const hidden = all.length - shown.length
  return hidden === 0
    ? lines
    : [...lines, ...paragraph(`${plural(hidden, 'more event')} (see --report).`)]
}
