// Starts Redis for each message from the parent, and reports the time until it was ready.
import { GenericContainer, Wait } from 'testcontainers'

process.on('message', async () => {
  const start = performance.now()
  const redis = await new GenericContainer('redis:7')
    .withExposedPorts(6379)
    .withWaitStrategy(Wait.forSuccessfulCommand('redis-cli ping'))
    .start()
  const ms = performance.now() - start
  await redis.stop()
  process.send(ms)
})
