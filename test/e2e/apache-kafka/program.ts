// Exists only for files in test/e2e/real-clients whose fingerprints are recorded in matrix/apache.json.
// Editing them requires a new run against Apache Kafka. At that run, make them import
// test/support/program.ts and delete this file.
export { logTail, type Program, runProgram, startProgram } from '../../support/program.ts'
