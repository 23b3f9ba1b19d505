// Sends a receipt for each payment. The other handlers and the reply topic never get a record.
import { Controller, Inject, Module } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import {
  ClientKafka,
  ClientsModule,
  EventPattern,
  type KafkaOptions,
  MessagePattern,
  Transport,
} from '@nestjs/microservices'
import { lastValueFrom } from 'rxjs'

const kafka: KafkaOptions = {
  transport: Transport.KAFKA,
  options: {
    client: { brokers: [process.env.BROKER!] },
    consumer: { groupId: 'mail', sessionTimeout: Number(process.env.SESSION_TIMEOUT_MS ?? 30_000) },
    subscribe: { fromBeginning: true },
  },
}

@Controller()
class MailController {
  constructor(@Inject('KAFKA') private readonly client: ClientKafka) {}

  async onModuleInit() {
    this.client.subscribeToResponseOf('address.get')
    await this.client.connect()
  }

  @EventPattern('payments')
  async paid(order: string) {
    await lastValueFrom(this.client.emit('receipts', order))
    console.log(`processed ${order}`)
  }

  @EventPattern(['user.created', 'user.updated'])
  userChanged(user: string) {
    console.log(`greeted ${user}`)
  }

  @MessagePattern('mail.preview')
  preview(order: string) {
    return `Thank you for ${order}`
  }
}

@Module({
  imports: [ClientsModule.register([{ name: 'KAFKA', ...kafka }])],
  controllers: [MailController],
})
// NestJS declares a module as an empty class with a decorator.
// oxlint-disable-next-line no-extraneous-class
class AppModule {}

async function bootstrap() {
  const app = await NestFactory.createMicroservice(AppModule, kafka)
  await app.listen()
  console.log(`version-1 runs as ${process.pid}`)
}

void bootstrap()
