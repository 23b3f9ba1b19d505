// The types that cef1a64 exported besides those of 9b417b4. `npm run check` fails when one of them
// is gone.
export type { ClientSettings, LoginChoice } from 'samsa/testing'
export type {
  ClientSettings as OfRemote,
  KafkaRecord,
  LoginChoice as ChoiceOfRemote,
  RecordToSend,
  RemoteFault,
  RemoteKafka,
  RemoteKafkaOptions,
  WaitOptions,
} from 'samsa/testing/remote'
