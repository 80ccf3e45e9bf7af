package webhook

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
)

// Resend is the source.Resender for webhook and Kafka sources. A webhook's records were parked with their envelopes, and Kafka's without.
func Resend(ctx context.Context, w *source.Writer, src *catalog.Source, messages []string, as *source.Resending) error {
	records := make([][]byte, len(messages))
	for i, m := range messages {
		records[i] = []byte(m)
	}
	block := source.Block{Records: records}
	if src.Kind == catalog.Webhook {
		block = blockOf(records, src.Options[source.OptionEnvelope])
	}
	block.Clock = w.Now()
	block.Resending = as
	return source.Patiently(ctx, func() error { return w.WriteRecords(ctx, src, block) })
}
