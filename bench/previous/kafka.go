package main

import (
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	topic            = "changes"
	partitions       = 2
	topicPlaceholder = "$TOPIC"
)

func (in *instance) topicURL() string {
	if in.broker == nil {
		return ""
	}
	return "kafka://" + in.broker.ListenAddrs()[0] + "/" + topic
}

// produce writes messages to the topic, each under its customer's key, and waits until the source has read them.
func (in *instance) produce(batch []message, write func(message) any) (outcome, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(in.broker.ListenAddrs()...), kgo.DefaultProduceTopic(topic))
	if err != nil {
		return outcome{}, err
	}
	defer client.Close()
	var records []*kgo.Record
	for _, m := range batch {
		records = append(records, &kgo.Record{Key: []byte(jsonOf(object{"id": m.customer})), Value: []byte(jsonOf(write(m))), Timestamp: m.at})
	}
	if err := client.ProduceSync(in.ctx, records...).FirstErr(); err != nil {
		return outcome{}, err
	}
	in.produced += len(records)
	for { // the scenario's timeout ends the requests
		sources, err := in.records(shopBase, "SHOW SOURCES")
		if err != nil || len(sources) == 0 {
			return outcome{status: "no source"}, err
		}
		source := sources[0]
		if state := source.text("state"); state == "stopped" {
			return outcome{status: state, message: source.text("error")}, nil
		}
		if received, _ := strconv.Atoi(source.text("received")); received >= in.produced && source.text("lag") == "0" {
			return outcome{status: succeeded, answer: "parked: " + source.text("parked")}, nil
		}
		time.Sleep(50 * time.Millisecond)
	}
}
