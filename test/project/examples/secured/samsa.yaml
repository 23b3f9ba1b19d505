port: 0
schema-registry-port: 0
mqtt-port: 0
rest-port: 0
no-console: true
seed: seed
set:
  authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
  allow.everyone.if.no.acl.found: true
  samsa.shortcuts: false
  num.partitions: 4
