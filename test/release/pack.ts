// Packs each given data directory into an archive next to it, and unpacks all archives:
//
//   npx tsx test/release/pack.ts [test/release/COMMIT/NAME...]
import { pack, unpackReleasedData } from './archives.ts'

for (const directory of process.argv.slice(2)) console.log(await pack(directory))
await unpackReleasedData()
