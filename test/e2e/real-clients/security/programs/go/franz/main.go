// Command franz authenticates with franz-go, creates a topic, produces a record and consumes it in
// a group.
package main

import (
	"context"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"security/told"
)

func mechanism(s told.Settings) sasl.Mechanism {
	switch s.Mechanism {
	case "PLAIN":
		return plain.Auth{User: s.User, Pass: s.Password}.AsMechanism()
	case "SCRAM-SHA-256":
		return scram.Auth{User: s.User, Pass: s.Password}.AsSha256Mechanism()
	case "SCRAM-SHA-512":
		return scram.Auth{User: s.User, Pass: s.Password}.AsSha512Mechanism()
	}
	return oauth.Auth{Token: s.Token}.AsMechanism()
}

func play(s told.Settings) ([]string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), told.Patience)
	defer cancel()
	client, err := kgo.NewClient(
		kgo.SeedBrokers(s.Bootstrap),
		kgo.DialTLSConfig(s.TLS()),
		kgo.SASL(mechanism(s)),
		kgo.ConsumerGroup(s.Group),
		kgo.ConsumeTopics(s.Topic),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.RequestRetries(2),
	)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	created, err := kadm.NewClient(client).CreateTopic(ctx, 1, 1, nil, s.Topic)
	if err != nil {
		return nil, err
	}
	if created.Err != nil {
		return nil, created.Err
	}
	record := &kgo.Record{Topic: s.Topic, Value: []byte("in")}
	if err := client.ProduceSync(ctx, record).FirstErr(); err != nil {
		return nil, err
	}
	fetches := client.PollFetches(ctx)
	if err := fetches.Err(); err != nil {
		return nil, err
	}
	read := []string{}
	fetches.EachRecord(func(one *kgo.Record) { read = append(read, string(one.Value)) })
	return read, client.CommitUncommittedOffsets(ctx)
}

func main() { told.Answer(play) }
