package api

import (
	"cmp"
	"context"

	"github.com/musterdb/muster/cluster/marketing/campaign/send"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// send runs TRACK … FOR contacts.
func (x *execution) send(ctx context.Context, stmt *ast.TrackContacts) error {
	for {
		sch, err := x.schema()
		if err != nil {
			return err
		}
		// The clock is recorded with the send and cannot be corrected by a retry, so it is synchronised first.
		if err := x.node.SyncClock(ctx, sch); err != nil {
			return err
		}
		p, err := x.boundSend(stmt, sch, x.bindOptions(sch))
		if err != nil {
			return err
		}
		if !p.NewEvent && len(p.NewProps) == 0 {
			return x.sendRunner().Run(ctx, stmt, sch, p)
		}
		// Under an open schema the type and its properties are added first, and the statement is then bound again with their ids.
		_, err = x.node.ChangeSchema(ctx, sch.Name, func(now *schema.Schema) (*schema.Schema, error) {
			return write.AddSendEvent(now, p.Event.Name, p.NewProps)
		})
		if err != nil {
			return err
		}
	}
}

// boundSend binds a send, and checks the caller's access. That comes before anything is added for it.
func (x *execution) boundSend(stmt *ast.TrackContacts, sch *schema.Schema, opt bind.Options) (*write.SendPlan, error) {
	p, err := write.Send(stmt, sch, opt)
	if err != nil {
		return nil, err
	}
	return p, cmp.Or(x.policy(sch).Permit(p.Rows), x.checkPersonalProps(sch, p))
}

func (x *execution) sendRunner() send.Runner {
	return send.Runner{Node: x.node, Params: x.req.Params, Caller: sendCaller{x}}
}

// sendCaller implements send.Caller.
type sendCaller struct{ *execution }

func (x sendCaller) BindAt(stmt *ast.TrackContacts, sch *schema.Schema, clock int64) (*write.SendPlan, error) {
	opt := x.bindOptions(sch)
	opt.Clock = clock
	x.clock = clock
	return x.boundSend(stmt, sch, opt)
}

func (x sendCaller) CommonEvent(sch *schema.Schema, p *write.TrackPlan) (*change.Track, error) {
	return x.trackPart(sch, p)
}

func (x sendCaller) CountRead(rows int64) { x.status.rowsChanged.Add(rows) }

func (x sendCaller) CountWritten(done node.Written, rejected int) { x.countWrite(done, rejected) }

func (x sendCaller) Message(text string) error { return x.to.Message(text) }

func (x sendCaller) Warn(text string) { x.warnOf(text) }

// PartialError is partialError for a send, whose repetition gives nobody a second event.
func (sendCaller) PartialError(err error, stored uint64) error {
	return partialError(err, stored, "event", "stored", repeatableAdvice)
}
