// The applications with kafka-go and franz-go. The argument selects the client.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

var ctx = context.Background()

func main() {
	run := franz
	if os.Args[1] == "kafka-go" {
		run = segmentio
	}
	fmt.Println("ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		go func() {
			if err := run(words[0], words[1], strings.Split(words[2], ","), words[3]); err != nil {
				fmt.Println(words[0], "crashed", err)
			} else {
				fmt.Println(words[0], "done")
			}
		}()
	}
}

func segmentio(id, action string, brokers []string, topic string) error {
	if action == "send" {
		writer := kafka.Writer{Addr: kafka.TCP(brokers...), Topic: topic, AllowAutoTopicCreation: true}
		return writer.WriteMessages(ctx, kafka.Message{Value: []byte("sent")})
	}
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: brokers, GroupID: topic, Topic: topic})
	for {
		message, err := reader.FetchMessage(ctx)
		if err == nil {
			fmt.Println(id, "record", string(message.Value))
			err = reader.CommitMessages(ctx, message)
		}
		// The reader reports connection errors, and recovers from them.
		if err != nil {
			fmt.Fprintln(os.Stderr, id, err)
		}
	}
}

func franz(id, action string, brokers []string, topic string) error {
	options := []kgo.Opt{kgo.SeedBrokers(brokers...)}
	switch {
	case action == "send":
		options = append(options, kgo.AllowAutoTopicCreation())
	case os.Args[1] == "franz-share":
		options = append(options, kgo.ConsumeTopics(topic), kgo.ShareGroup(topic))
	default:
		options = append(options, kgo.ConsumeTopics(topic), kgo.ConsumerGroup(topic))
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		return err
	}
	if action == "send" {
		return client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte("sent")}).FirstErr()
	}
	for {
		client.PollFetches(ctx).EachRecord(func(record *kgo.Record) {
			fmt.Println(id, "record", string(record.Value))
		})
	}
}
