// Runs the code of crc-32 at the first call, because computing its tables would take 7% of a start.
// Only CommonJS can do that synchronously in a way that bundlers follow.
exports.crc32Library = () => require('crc-32')
exports.crc32cLibrary = () => require('crc-32/crc32c.js')
