// Built as dist/console.cjs: what `samsa console` loads when it is called, and its searches once
// more in threads of their own. The program that starts brokers does not read any of it.
export { searchHere, searchInThread } from './start-search.ts'
export { runSearchThread } from './search-thread.ts'
export { ConsoleServer } from './server.ts'
export type { ConsoleOptions } from './around.ts'
export { problemWith } from './schemas.ts'
