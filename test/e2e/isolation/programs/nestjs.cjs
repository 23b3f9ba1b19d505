// The service with NestJS. It calls the decorators as functions, so that it needs no compiler.
const { Controller, Module } = require('@nestjs/common')
const { NestFactory } = require('@nestjs/core')
const { ClientKafka, EventPattern, Transport } = require('@nestjs/microservices')
const { lastValueFrom } = require('rxjs')
const { handle } = require('./handler.cjs')

const [brokers, , group, input, output] = process.argv.slice(2)
const client = { brokers: brokers.split(',') }
const sender = new ClientKafka({ client })

class Forwarder {
  forward(value) {
    return handle(value, (result) => lastValueFrom(sender.emit(output, result)))
  }
}

class AppModule {
  onModuleInit() {
    return sender.connect()
  }
}

const { prototype } = Forwarder
EventPattern(input)(prototype, 'forward', Object.getOwnPropertyDescriptor(prototype, 'forward'))
Controller()(Forwarder)
Module({ controllers: [Forwarder] })(AppModule)

// NestJS appends "-server" to the group ID.
const options = { client, consumer: { groupId: group.replace(/-server$/, '') } }
void NestFactory.createMicroservice(AppModule, { transport: Transport.KAFKA, options }).then(
  (app) => app.listen(),
)
