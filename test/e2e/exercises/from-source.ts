// The `samsa` command without a build, for `main.ts --source`.
import { main } from '../../../src/cli/main.ts'

await main()
