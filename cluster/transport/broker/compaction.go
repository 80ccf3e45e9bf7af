package broker

import (
	"context"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Compaction is what the brokers say of how a topic loses its tombstones.
type Compaction struct {
	// KeepsTombstones is for how long a tombstone is certain to stay. It is the longest duration if the topic is not compacted.
	KeepsTombstones time.Duration
	// IsAssumed says that the brokers do not tell, so that this is Kafka's default for a compacted topic.
	IsAssumed bool
}

const (
	cleanupPolicy   = "cleanup.policy"
	deleteRetention = "delete.retention.ms"
)

// Compaction asks the brokers for the settings of the topic. That needs the permission DescribeConfigs, which a reader may lack.
func (r *Reader) Compaction(ctx context.Context) (Compaction, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Resources = []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: r.topic, ConfigNames: []string{cleanupPolicy, deleteRetention}},
	}
	assumed := Compaction{KeepsTombstones: 24 * time.Hour, IsAssumed: true}
	res, err := req.RequestWith(ctx, r.client)
	if err != nil { // some services that speak Kafka's protocol lack this request
		return assumed, context.Cause(ctx)
	}
	settings := map[string]string{}
	for _, resource := range res.Resources {
		for _, c := range resource.Configs {
			if c.Value != nil {
				settings[c.Name] = *c.Value
			}
		}
	}
	ms, unknown := strconv.ParseInt(settings[deleteRetention], 10, 64)
	switch policy := settings[cleanupPolicy]; {
	case policy != "" && !strings.Contains(policy, "compact"), ms > math.MaxInt64/int64(time.Millisecond):
		return Compaction{KeepsTombstones: math.MaxInt64}, nil
	case policy == "" || unknown != nil:
		return assumed, nil
	}
	return Compaction{KeepsTombstones: time.Duration(ms) * time.Millisecond}, nil
}
