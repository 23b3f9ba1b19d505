// Validates hazards, because plain JavaScript and HTTP callers have no type checker.
import { usageFailure } from '../../../base/start-failure.ts'
import { checkFields, checkText, rejectName, rejectValue } from '../arguments/arguments.ts'
import { HAZARD_KINDS, type HazardKind, type HazardOptions } from './hazard.ts'
import { recordsName } from './wording.ts'

const OPTION_NAMES = [
  'group',
  'topic',
  'clientId',
  'spare',
  'spareTopics',
  'spareReaders',
  'spareGroups',
  'hide',
]

/** Throws StartFailure if the kind or an option is invalid. */
export function checkRule(kind: HazardKind, options: HazardOptions): void {
  if (typeof kind !== 'string') rejectValue('hazard kind', kind, HAZARD_KINDS.join(', '))
  if (!HAZARD_KINDS.includes(kind)) rejectName(`Unknown hazard ${kind}`, kind, HAZARD_KINDS)
  checkFields('hazard options', options, OPTION_NAMES)
  const {
    group,
    topic,
    clientId,
    spare = [],
    spareTopics = [],
    spareReaders = [],
    spareGroups = [],
    hide,
  } = options
  for (const [name, text] of Object.entries({ group, topic, clientId })) {
    if (text !== undefined) checkText(name, text)
  }
  for (const [name, patterns] of Object.entries({
    spare,
    spareTopics,
    spareReaders,
    spareGroups,
  })) {
    if (!Array.isArray(patterns)) rejectValue(name, patterns, "an array such as ['test-*']")
    for (const pattern of patterns) checkText(`pattern in ${name}`, pattern)
  }
  if (hide !== undefined && kind !== 'skew') {
    throw usageFailure(`The 'hide' option applies only to the 'skew' hazard, not to '${kind}'.`)
  }
  if (hide !== undefined && hide !== 'even' && hide !== 'odd') {
    rejectValue('hide', hide, "'even' or 'odd'")
  }
  if (group !== undefined && kind === 'lost-ack') {
    throw usageFailure(
      "The 'group' option does not apply to the 'lost-ack' hazard, which affects producers. " +
        "Use 'clientId' or 'topic' instead.",
    )
  }
  if (
    topic === undefined &&
    (kind === 'tombstones' || kind === 'duplicates' || kind === 'malformed')
  ) {
    throw usageFailure(
      `The '${kind}' hazard requires the 'topic' option. Set it to a topic that can ` +
        `contain ${recordsName(kind)} in production.`,
    )
  }
}
