// Validates hazards, because plain JavaScript and HTTP callers have no type checker.
import { usageFailure } from '../../config/start-failure.ts'
import { checkFields, checkText, rejectName, rejectValue } from '../arguments.ts'
import { HAZARD_KINDS, type HazardKind, type HazardOptions } from './hazard.ts'

const OPTION_NAMES = ['group', 'topic', 'clientId', 'spare', 'hide']

/** Throws StartFailure if the kind or an option is invalid. */
export function checkRule(kind: HazardKind, options: HazardOptions): void {
  if (typeof kind !== 'string') rejectValue('hazard kind', kind, HAZARD_KINDS.join(', '))
  if (!HAZARD_KINDS.includes(kind)) rejectName(`Unknown hazard ${kind}`, kind, HAZARD_KINDS)
  checkFields('hazard options', options, OPTION_NAMES)
  const { group, topic, clientId, spare = [], hide } = options
  for (const [name, text] of Object.entries({ group, topic, clientId })) {
    if (text !== undefined) checkText(name, text)
  }
  if (!Array.isArray(spare)) rejectValue('spare', spare, "an array such as ['test-*']")
  for (const pattern of spare) checkText('pattern in spare', pattern)
  if (hide !== undefined && kind !== 'skew') {
    throw usageFailure(`The option hide applies only to the hazard skew, not to ${kind}.`)
  }
  if (hide !== undefined && hide !== 'even' && hide !== 'odd') {
    rejectValue('hide', hide, "'even' or 'odd'")
  }
  if (group !== undefined && kind === 'lost-ack') {
    throw usageFailure(
      'The hazard lost-ack affects producers, which have no group. Select them with clientId or ' +
        'topic.',
    )
  }
  if (topic === undefined && (kind === 'tombstones' || kind === 'duplicates')) {
    throw usageFailure(
      `The hazard ${kind} needs the option topic. Name a topic that may contain ${kind} in ` +
        'production.',
    )
  }
}
