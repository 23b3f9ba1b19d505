// Writes 100 records with franz-go, waits for a line on standard input, purges the topic from the
// producer and writes 50 other records. After a purge, franz-go starts again at sequence number 0.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	address, topic := os.Args[1], os.Args[2]
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.DefaultProduceTopic(topic))
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	write(client, "first", 100)
	if _, err := bufio.NewReader(os.Stdin).ReadString('\n'); err != nil {
		log.Fatal(err)
	}
	client.PurgeTopicsFromProducing(topic)
	write(client, "second", 50)
}

func write(client *kgo.Client, name string, count int) {
	for i := range count {
		record := kgo.StringRecord(fmt.Sprintf("%s-%d", name, i))
		if err := client.ProduceSync(context.Background(), record).FirstErr(); err != nil {
			log.Fatal(err)
		}
	}
	fmt.Println(name, "acknowledged")
}
