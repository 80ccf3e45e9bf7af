package delivery

import (
	"context"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/storage/schema"
)

// TestResult is what became of the request of TEST TRIGGER.
type TestResult struct {
	Answer  webhook.Answer // zero if there was none, and for a topic
	Failure error          // nil if the trigger would count the request as delivered
	Took    time.Duration
}

// TestMessage builds the request of TEST TRIGGER; see trigger.Dispatcher.TestMessage.
func (d *Manager) TestMessage(ctx context.Context, sch *schema.Schema, t *catalog.Trigger, test trigger.Test) (*trigger.TestMessage, error) {
	return d.senders.TestMessage(ctx, t, test, d.host.Clock(sch))
}

// SendTest makes one attempt from this node, whether it leads or not. It connects as the senders do, and so only to allowed hosts.
func (d *Manager) SendTest(ctx context.Context, m *trigger.TestMessage) (r TestResult) {
	begin := time.Now()
	if m.To.Produces() {
		r.Failure = d.produceTest(ctx, m)
	} else {
		answer, err := d.client.Exchange(ctx, m.Post)
		r.Answer = answer
		r.Failure = m.Outcome(err)
	}
	r.Took = time.Since(begin)
	return r
}

func (d *Manager) produceTest(ctx context.Context, m *trigger.TestMessage) error {
	producer, err := senderHost{d}.Producer(m.To)
	if err != nil {
		return err
	}
	defer producer.Close()
	return producer.Produce(ctx, m.Records)
}
