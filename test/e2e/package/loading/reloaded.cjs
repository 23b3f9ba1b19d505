// Checks that the fixture ignores a mock of Node that starts after it was loaded, and that loading it
// again keeps no file open.
const assert = require('node:assert/strict')
const { closeSync, openSync } = require('node:fs')
const tls = require('node:tls')

/** The operating system hands out the lowest free descriptor. */
function firstFreeDescriptor() {
  const descriptor = openSync(__filename, 'r')
  closeSync(descriptor)
  return descriptor
}

function reload() {
  for (const name of Object.keys(require.cache)) delete require.cache[name]
  return require('samsa/testing')
}

async function main() {
  const { startKafka } = reload()
  const before = firstFreeDescriptor()
  reload()
  assert.equal(firstFreeDescriptor(), before)

  tls.createServer = () => assert.fail('the fixture called a mock')
  await (await startKafka({ tls: true })).stop()
  console.log('done')
}

module.exports = main()
