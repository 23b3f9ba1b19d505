// Lets a JSON record write its partition and headers in the forms that a CSV cell accepts, such as
// "2" and [{"key": "name", "value": "text"}].
import { isObject } from '../../../base/built-in-types.ts'
import { membersOf, parseExact } from '../../../base/exact-json.ts'
import { isTooDeep } from '../../../base/json-nesting.ts'
import { headersIn, ImportFormatError, partitionIn } from './fields.ts'

/**
 * Rewrites a rejected field of a valid JSON object in the form that `parseRecordJson` expects. If
 * there is no such form, the text is returned unchanged.
 */
export function withStandardMember(record: string, field: string | undefined): string {
  if ((field !== 'partition' && field !== 'headers') || isTooDeep(record)) return record
  const convert = field === 'partition' ? partitionIn : headerPairsIn
  try {
    const members = membersOf(record).map(({ name, text }) => {
      const json = name === field ? JSON.stringify(convert(parseExact(text))) : text
      return `${JSON.stringify(name)}:${json}`
    })
    return `{${members.join()}}`
  } catch (error) {
    if (error instanceof ImportFormatError) return record
    throw error
  }
}

function headerPairsIn(headers: unknown): unknown[] {
  if (Array.isArray(headers) && !headers.every(isNameAndValue)) {
    throw new ImportFormatError('a header has more than a name and a value')
  }
  return headersIn(headers).map(([name, value]) => [
    name,
    value && 'text' in value ? value.text : value,
  ])
}

function isNameAndValue(header: unknown): boolean {
  if (Array.isArray(header)) return header.length === 2
  return isObject(header) && Object.keys(header).filter((name) => name !== 'value').length === 1
}
