package api

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// unregistered returns an execution for generated statements, which have no parameters and no answer.
func (s *Session) unregistered(ctx context.Context, sch *schema.Schema) *execution {
	x := &execution{Session: s, planning: ctx, req: Request{Base: sch.Name}, status: &runningStatement{}}
	x.to = checkedSink{noAnswer{}, x}
	return x
}

type noAnswer struct{}

func (noAnswer) Begin(*arrow.Schema) error { return nil }
func (noAnswer) Record(arrow.Record) error { return nil }
func (noAnswer) Message(string) error      { return nil }

// campaignHost implements campaign.Host.
type campaignHost struct{ service *Service }

func (h campaignHost) Base(ctx context.Context, sch *schema.Schema) campaign.Base {
	return campaignCaller{h.service.Local().unregistered(ctx, sch)}.Base(sch)
}

func (h campaignHost) Track(ctx context.Context, sch *schema.Schema, send *write.SendPlan, edit campaign.Edit) error {
	_, err := h.service.Local().unregistered(ctx, sch).sendRunner().Track(ctx, sch, send, edit)
	return err
}

func (h campaignHost) TrackUnmerged(ctx context.Context, sch *schema.Schema, send *write.SendPlan) error {
	runner := h.service.Local().unregistered(ctx, sch).sendRunner()
	runner.SkipsMerged = true
	_, err := runner.Track(ctx, sch, send, nil)
	return err
}

func (h campaignHost) Exec(ctx context.Context, sch *schema.Schema, text string) error {
	_, err := h.service.Local().Query(ctx, Request{Base: sch.Name, Text: text}, noAnswer{})
	return err
}

func (h campaignHost) AfterTriggers(ctx context.Context, sch *schema.Schema) {
	_ = h.service.node.SweepGuards(ctx, sch) // if this fails, the catalog's leader sweeps later
	h.service.Local().unregistered(ctx, sch).endUnusedEventFeeds(ctx, sch)
}
