// Starts containers and removes none of them. It then waits, unless its argument is "exit".
import { KafkaContainer } from '@testcontainers/kafka'
import { GenericContainer, getContainerRuntimeClient, Network } from 'testcontainers'

await new GenericContainer('redis:7')
  .withName('reusable')
  .withExposedPorts(6379)
  .withReuse()
  .start()
const network = await new Network().start()
await new KafkaContainer('confluentinc/cp-kafka:7.9.0').withKraft().withNetwork(network).start()
await new GenericContainer('redis:7').withExposedPorts(6379).withNetwork(network).start()

const { dockerode } = (await getContainerRuntimeClient()).container
const Labels = { 'org.testcontainers.session-id': 'abandoned' }
await dockerode.createContainer({ Image: 'redis:7', Volumes: { '/anonymous': {} } })
await dockerode.createVolume({ Name: 'abandoned', Labels })
// These two exist already. An engine may report success, but the run has not created them.
await dockerode.createVolume({ Name: 'bystander', Labels })
await dockerode.createNetwork({ Name: 'bystanders' }).catch(() => undefined)

console.log('all started')
if (process.argv[2] !== 'exit') setInterval(() => undefined, 1000)
