// The entry point of dist/console.cjs. `samsa console` loads this bundle on demand, and each search
// thread loads it again. The broker process does not load it.
export { searchInCurrentThread, searchInThread } from './start-search.ts'
export { runSearchThread } from './search-thread.ts'
export { ConsoleServer } from './server.ts'
export type { ConsoleOptions } from './cluster-session.ts'
export { problemWith } from './schemas.ts'
