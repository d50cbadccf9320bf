// Reads one record with a kafka-go group reader that watches for partition changes, and prints its value.
//
// usage: main BOOTSTRAP GROUP TOPIC
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/segmentio/kafka-go"
)

func main() {
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers:                []string{os.Args[1]},
		GroupID:                os.Args[2],
		Topic:                  os.Args[3],
		MaxWait:                200 * time.Millisecond,
		WatchPartitionChanges:  true,
		PartitionWatchInterval: 100 * time.Millisecond,
		ErrorLogger:            kafka.LoggerFunc(log.Printf),
	})
	message, err := reader.ReadMessage(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(string(message.Value))
	if err := reader.Close(); err != nil {
		log.Fatal(err)
	}
}
