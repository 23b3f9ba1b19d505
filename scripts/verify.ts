// `npm run verify` runs the checks that .ci/run omits because they need minutes, other programs,
// fresh seeds or a quiet machine. A wrong result fails a stage. A measurement outside its bound only
// prints a line that begins with `slow`. The stages are defined in verify-stages.ts.
//
//   NAME...             Run these stages (default: all)
//   --changed[=COMMIT]  Run the stages whose inputs differ from COMMIT (default: the branch point)
//   --due               Another name for --changed
//   --short             Run the short form of each stage
//   --list              Only list the stages
//   --seed N            Repeat the run that printed this seed
//   --json              Print the result as JSON
import { verify } from './verify-runner.ts'
import { STAGES } from './verify-stages.ts'

process.exitCode = await verify(STAGES, process.argv.slice(2))
