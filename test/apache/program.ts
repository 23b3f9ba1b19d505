// Only for test/interop/matrix/applications. Editing those files changes their fingerprints in
// apache.json and requires a new run against Apache Kafka. At that run, import test/kit/program.ts
// there and delete this file.
export { logTail, type Program, runProgram, startProgram } from '../kit/program.ts'
