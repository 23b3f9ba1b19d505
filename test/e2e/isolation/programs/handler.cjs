// The handler of the JavaScript services. ../README.md describes it.
const { setTimeout: sleep } = require('node:timers/promises')

exports.handle = async (value, send) => {
  console.log(`received ${value}`)
  for (const step of [1, 2]) {
    await sleep(Number(value.split(':')[step]))
    await send(`${step}/${value}`)
  }
}
