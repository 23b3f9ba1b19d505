// NODE_OPTIONS names this file in Samsa's installation. A daemon that the command has started keeps
// that variable, and must still be able to start Node.js when the temporary folder is gone.
'use strict'
const logs = process.env.SAMSA_TEST_LOG
try {
  if (logs) require(require('node:path').join(logs, '../node_modules/samsa-probe/preload.cjs'))
} catch {
  // The round is over, or this process may not read its folder.
}
