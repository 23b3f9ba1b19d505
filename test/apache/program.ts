// Exists only for files in test/interop whose fingerprints are recorded in matrix/apache.json.
// Editing them requires a new run against Apache Kafka. At that run, make them import
// test/kit/program.ts and delete this file.
export { logTail, type Program, runProgram, startProgram } from '../kit/program.ts'
