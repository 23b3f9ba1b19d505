// The public entry point of samsa/storage, for reading a data directory without a broker.
export type { FileHandle, FileStat, FileSystem, OpenMode } from './fs/fs.ts'
export { nodeFileSystem } from './fs/node-fs.ts'
export { Log, type LogOptions } from './log/log.ts'
export { LogFailure, type LogReport } from './segment/log-failure.ts'
export type { LogSlice, ReadOptions } from './log/log-slice.ts'
export type { LogLimits } from './segment/log-context.ts'
export { TailCache } from './segment/tail-cache.ts'
