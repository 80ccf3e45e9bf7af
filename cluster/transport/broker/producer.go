package broker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/musterdb/muster/cluster/webhook"
)

// maxProducedBytes bounds the key and the value of a record, so that it fits into the batch that a broker takes by default.
const maxProducedBytes = 990_000

// ProduceError is an attempt that failed.
type ProduceError struct {
	Err      error
	Unsent   bool // none of the records can be in the topic
	Rejected bool // the failure is put down to what the records hold
}

// Error returns the message of the cause.
func (e *ProduceError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *ProduceError) Unwrap() error { return e.Err }

// Producer appends records to a topic. It is for one goroutine.
type Producer struct {
	topic  *Topic
	guard  webhook.Guard
	client *kgo.Client // nil before the first attempt, and after one that failed
}

// NewProducer returns a producer that connects when it is first used. Close must end it.
func (t *Topic) NewProducer(g webhook.Guard) *Producer { return &Producer{topic: t, guard: g} }

// Close closes the connections.
func (p *Producer) Close() {
	if p.client != nil {
		p.client.Close()
		p.client = nil
	}
}

// Produce makes one attempt, and returns nil when all replicas that are in sync have the records. Those with one key stay in
// order. An error is a *ProduceError.
func (p *Producer) Produce(ctx context.Context, records []Record) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	out := make([]*kgo.Record, len(records))
	for i, r := range records {
		if len(r.Key)+len(r.Value) > maxProducedBytes {
			return &ProduceError{fmt.Errorf("a record has more than %d bytes", maxProducedBytes), true, true}
		}
		out[i] = &kgo.Record{Topic: p.topic.Name, Key: r.Key, Value: r.Value}
	}
	if err := p.connect(ctx); err != nil {
		return &ProduceError{Err: err, Unsent: true}
	}
	err := p.client.ProduceSync(ctx, out...).FirstErr()
	if err == nil {
		return nil
	}
	p.Close() // the next attempt must not find records of this one waiting
	rejected := errors.Is(err, kerr.MessageTooLarge) || errors.Is(err, kerr.RecordListTooLarge) || errors.Is(err, kerr.InvalidRecord)
	return &ProduceError{Err: unanswered(err), Rejected: rejected}
}

// connect asks for the topic and for its leaders first. Records would wait for them until their time is up, and not tell why.
func (p *Producer) connect(ctx context.Context) (err error) {
	if p.client != nil {
		return nil
	}
	p.client, err = p.topic.client(p.guard, kgo.AllowIdempotentProduceCancellation(), kgo.ProducerLinger(0))
	if err != nil {
		return err
	}
	l, err := layoutOf(ctx, p.client, p.topic.Name)
	if err == nil {
		err = p.reach(ctx, l.leaders)
	}
	if err != nil {
		p.Close()
	}
	return err
}

// reach returns nil if the leaders of all partitions answer.
func (p *Producer) reach(ctx context.Context, leaders []int32) error {
	if i := slices.IndexFunc(leaders, func(id int32) bool { return id < 0 }); i >= 0 {
		return fmt.Errorf("partition %d has no leader", i)
	}
	distinct := slices.Compact(slices.Sorted(slices.Values(leaders)))
	for some := range slices.Chunk(distinct, brokersAtOnce) {
		errs := make([]error, len(some))
		var asking sync.WaitGroup
		for i, id := range some {
			asking.Go(func() { _, errs[i] = kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, p.client.Broker(int(id))) })
		}
		asking.Wait()
		if err := cmp.Or(errs...); err != nil {
			return unanswered(err)
		}
	}
	return nil
}
