package broker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// MaxPartitions is how many partitions a topic may have that is read.
const MaxPartitions = 1024

// Layout is what the brokers say of a topic.
type Layout struct {
	ID      [16]byte // another one if the topic is made anew; zero from brokers before Kafka 2.8
	leaders []int32  // by partition; negative where there is none
}

// Partitions returns their number.
func (l *Layout) Partitions() int { return len(l.leaders) }

// layoutOf never makes the topic.
func layoutOf(ctx context.Context, c *kgo.Client, topic string) (*Layout, error) {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	res, err := req.RequestWith(ctx, c)
	if err != nil {
		return nil, unanswered(err)
	}
	if len(res.Topics) != 1 {
		return nil, fmt.Errorf("the brokers say nothing of the topic %s", topic)
	}
	t := &res.Topics[0]
	if err := kerr.ErrorForCode(t.ErrorCode); errors.Is(err, kerr.UnknownTopicOrPartition) {
		return nil, fmt.Errorf("the brokers have no topic %s", topic)
	} else if err != nil {
		return nil, fmt.Errorf("the topic %s: %w", topic, err)
	}
	l := &Layout{ID: t.TopicID, leaders: make([]int32, len(t.Partitions))}
	for _, p := range t.Partitions {
		if p.Partition < 0 || int(p.Partition) >= len(l.leaders) {
			return nil, fmt.Errorf("the brokers name a partition %d among %d", p.Partition, len(l.leaders))
		}
		l.leaders[p.Partition] = p.Leader
	}
	return l, nil
}

// unanswered says in the words of the options what the library says in those of its own.
func unanswered(err error) error {
	_, closed := errors.AsType[*kgo.ErrFirstReadEOF](err)
	switch {
	case closed:
		return errors.New("the broker closed the connection without an answer; it may ask for other options tls or sasl")
	case errors.Is(err, io.EOF):
		return errors.New("the broker closed the connection; if it always does, it may refuse the user or the password")
	case errors.Is(err, context.DeadlineExceeded):
		return errors.New("the brokers did not answer in time")
	case errors.Is(err, kerr.IllegalSaslState):
		return errors.New("the broker takes no login at this port; leave out sasl, user and password, or name its port for SASL")
	case errors.Is(err, kerr.UnsupportedSaslMechanism):
		return errors.New("the broker asks for another mechanism than that of the option sasl")
	case errors.Is(err, kerr.SaslAuthenticationFailed):
		return errors.New("the broker has refused the user or the password")
	case strings.Contains(err.Error(), "tls alert"): // the library has no types for these two
		return errors.New("the broker asks for TLS; add tls = true")
	case strings.Contains(err.Error(), "invalid large response size"):
		return fmt.Errorf("an answer has more than %d MiB, or is not that of a broker of Kafka", maxAnswerBytes>>20)
	}
	return err
}

// Bounds returns for each partition of the layout the offset of its oldest record, the one behind its last committed record, and
// the one behind all that it has.
func (r *Reader) Bounds(ctx context.Context) (first, committed, end []int64, err error) {
	const oldest, newest = -2, -1
	if first, err = r.offsets(ctx, oldest, readUncommitted); err != nil {
		return nil, nil, nil, err
	}
	if committed, err = r.offsets(ctx, newest, readCommitted); err != nil {
		return nil, nil, nil, err
	}
	end, err = r.offsets(ctx, newest, readUncommitted)
	return first, committed, end, err
}

func (r *Reader) offsets(ctx context.Context, at int64, isolation int8) ([]int64, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	asked := kmsg.ListOffsetsRequestTopic{Topic: r.topic}
	for i := range r.layout.leaders {
		p := kmsg.NewListOffsetsRequestTopicPartition()
		p.Partition, p.Timestamp = int32(i), at
		asked.Partitions = append(asked.Partitions, p)
	}
	req := kmsg.NewPtrListOffsetsRequest()
	req.Topics, req.IsolationLevel = []kmsg.ListOffsetsRequestTopic{asked}, isolation
	res, err := req.RequestWith(ctx, r.client)
	if err != nil {
		return nil, unanswered(err)
	}
	known := map[int32]int64{}
	for _, t := range res.Topics {
		for _, p := range t.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return nil, fmt.Errorf("partition %d: %w", p.Partition, err)
			}
			known[p.Partition] = p.Offset
		}
	}
	out := make([]int64, len(r.layout.leaders))
	for i := range out {
		offset, ok := known[int32(i)]
		if !ok || offset < 0 {
			return nil, fmt.Errorf("the brokers do not say where partition %d begins and ends", i)
		}
		out[i] = offset
	}
	return out, nil
}
