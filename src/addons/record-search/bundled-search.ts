// The search code as a separate bundle, so that only `samsa consume --filter` loads the parser.
export { InvalidSearch } from './invalid-search.ts'
export { recordMatcher } from './matcher.ts'
export { kindOf, mayBeExpression } from './search-kind.ts'
