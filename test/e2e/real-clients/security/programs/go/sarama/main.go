// Command sarama authenticates with IBM/sarama, creates a topic, produces a record and consumes it
// in a group.
package main

import (
	"context"

	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"

	"security/told"
)

// conversation implements the SCRAM client, which sarama requires its users to supply.
type conversation struct {
	*scram.ClientConversation
	hash scram.HashGeneratorFcn
}

func (c *conversation) Begin(user, password, authorization string) error {
	client, err := c.hash.NewClient(user, password, authorization)
	if err == nil {
		c.ClientConversation = client.NewConversation()
	}
	return err
}

type token string

func (t token) Token() (*sarama.AccessToken, error) {
	return &sarama.AccessToken{Token: string(t)}, nil
}

func settings(s told.Settings) *sarama.Config {
	config := sarama.NewConfig()
	config.Version = sarama.MaxVersion
	config.Net.TLS.Enable = true
	config.Net.TLS.Config = s.TLS()
	config.Net.SASL.Enable = true
	config.Net.SASL.Mechanism = sarama.SASLMechanism(s.Mechanism)
	config.Net.SASL.User = s.User
	config.Net.SASL.Password = s.Password
	config.Net.SASL.TokenProvider = token(s.Token)
	hash := scram.SHA256
	if s.Mechanism == sarama.SASLTypeSCRAMSHA512 {
		hash = scram.SHA512
	}
	config.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient {
		return &conversation{hash: hash}
	}
	config.Metadata.Retry.Max = 1
	config.Producer.Return.Successes = true
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Return.Errors = true
	return config
}

// reader consumes and commits the first record.
type reader struct{ read chan string }

func (reader) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (reader) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (r reader) ConsumeClaim(s sarama.ConsumerGroupSession, c sarama.ConsumerGroupClaim) error {
	if one, isOpen := <-c.Messages(); isOpen {
		s.MarkMessage(one, "")
		s.Commit()
		r.read <- string(one.Value)
	}
	return nil
}

func play(s told.Settings) ([]string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), told.Patience)
	defer cancel()
	brokers := []string{s.Bootstrap}
	admin, err := sarama.NewClusterAdmin(brokers, settings(s))
	if err != nil {
		return nil, err
	}
	topic := &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 1}
	if err := admin.CreateTopic(s.Topic, topic, false); err != nil {
		return nil, err
	}
	producer, err := sarama.NewSyncProducer(brokers, settings(s))
	if err != nil {
		return nil, err
	}
	record := &sarama.ProducerMessage{Topic: s.Topic, Value: sarama.StringEncoder("in")}
	if _, _, err := producer.SendMessage(record); err != nil {
		return nil, err
	}
	group, err := sarama.NewConsumerGroup(brokers, s.Group, settings(s))
	if err != nil {
		return nil, err
	}
	read := make(chan string, 1)
	failed := make(chan error, 1)
	go func() { failed <- group.Consume(ctx, []string{s.Topic}, reader{read}) }()
	select {
	case one := <-read:
		return []string{one}, nil
	case err := <-failed:
		return nil, err
	case err := <-group.Errors():
		return nil, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func main() { told.Answer(play) }
