// The command that `samsa run` starts. It prints its arguments and the broker's topics, and exits
// with code 7.
import process from 'node:process'
import { createClient } from './client.mjs'

const admin = createClient({ brokers: process.env.KAFKA_BROKERS.split(',') }).admin()
await admin.connect()
const topics = await admin.listTopics()
await admin.disconnect()
process.stdout.write(JSON.stringify({ args: process.argv.slice(2), topics }))
process.exitCode = 7
