// A browser replacement for node:buffer.
export { Buffer } from './globals.ts'
