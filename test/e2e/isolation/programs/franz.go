// The service with franz-go.
package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	brokers, mode, group, input, output := os.Args[1], os.Args[2], os.Args[3], os.Args[4], os.Args[5]
	options := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(brokers, ",")...),
		kgo.ConsumeTopics(input),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, nil)),
	}
	if mode != "manual" {
		options = append(options, kgo.ConsumerGroup(group))
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		panic(err)
	}
	ctx := context.Background()
	for {
		fetches := client.PollFetches(ctx)
		fetches.EachError(func(topic string, partition int32, err error) {
			fmt.Println(topic, partition, err)
		})
		fetches.EachRecord(func(record *kgo.Record) {
			value := string(record.Value)
			fmt.Println("received", value)
			for step := 1; step <= 2; step++ {
				ms, _ := strconv.Atoi(strings.Split(value, ":")[step])
				time.Sleep(time.Duration(ms) * time.Millisecond)
				result := &kgo.Record{Topic: output, Value: fmt.Appendf(nil, "%d/%s", step, value)}
				if err := client.ProduceSync(ctx, result).FirstErr(); err != nil {
					fmt.Println(err)
				}
			}
		})
	}
}
