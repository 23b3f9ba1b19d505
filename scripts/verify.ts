// `npm run verify` runs the checks that .ci/run omits because they need minutes, other programs,
// fresh seeds or a quiet machine. A wrong result fails a stage. A measurement outside its bound only
// prints a line that begins with `slow`. The stages are defined in verify-stages.ts.
// The exit code is 1 if a stage failed, and otherwise 77 if one was skipped.
//
//   NAME...             Run these areas or stages (default: all)
//   --changed[=COMMIT]  Run the stages whose inputs differ from COMMIT (default: the branch point)
//   --short             Run the short form of each stage
//   --list              Only list the areas and their stages
//   --seed N            Repeat the run that printed this seed
//   --json              Print the result as JSON
import { unpackReleasedData } from '../test/release/archives.ts'
import { verify } from './verify-runner.ts'
import { AREAS } from './verify-stages/areas.ts'
import { STAGES } from './verify-stages.ts'

await unpackReleasedData()
process.exitCode = await verify(STAGES, AREAS, process.argv.slice(2))
