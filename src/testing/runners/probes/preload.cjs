// Runs in every Node.js process of the command, and installs the probe of each runner.
'use strict'
const { install } = require('./runner-hooks.cjs')

for (const runner of ['node-test', 'jest', 'vitest', 'mocha']) {
  install(() => require(`./${runner}.cjs`))
}
