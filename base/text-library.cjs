// Runs the code of @exodus/bytes at the first call instead of at startup, where it would take 3 ms.
// Only CommonJS can do that synchronously in a way that bundlers follow.
exports.textLibrary = () => require('@exodus/bytes/encoding-lite.js')
