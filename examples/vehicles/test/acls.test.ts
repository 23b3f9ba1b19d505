// Tests the ACLs of a second run on a real broker.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import kafkajs from 'kafkajs'
import { useKafka } from 'samsa/testing/node'
import { createClient } from '../../lib/client.ts'
import { createAcls } from '../src/acls.ts'

const kafka = useKafka({
  config: {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
  },
})

test('revokes the permissions that only an earlier run granted', async (t) => {
  const client = createClient(kafka.bootstrapServers, { clientId: 'admin' })
  const admin = client.admin()
  await admin.connect()
  t.after(() => admin.disconnect())
  async function aclsAfterRun(mqttUsers: string[]): Promise<string[]> {
    await createAcls(client, mqttUsers)
    const { resources } = await admin.describeAcls({
      resourceType: kafkajs.AclResourceTypes.ANY,
      resourcePatternType: kafkajs.ResourcePatternTypes.ANY,
      operation: kafkajs.AclOperationTypes.ANY,
      permissionType: kafkajs.AclPermissionTypes.ANY,
    })
    return resources
      .flatMap(({ acls, ...resource }) => acls.map((acl) => JSON.stringify([resource, acl])))
      .toSorted()
  }

  const first = await aclsAfterRun([])
  assert.equal((await aclsAfterRun(['cars', 'phones'])).length, first.length + 3)
  assert.deepEqual(await aclsAfterRun([]), first)
})
