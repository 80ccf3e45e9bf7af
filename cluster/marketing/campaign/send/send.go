// Package send gives each contact of an audience one event, for TRACK FOR contacts and for the plans of campaigns. The catalog records
// the statement and its clock, so repeating an interrupted send does the rest. cluster/api binds the statement and checks access.
package send

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Runner runs a send that is bound, and that its caller may make.
type Runner struct {
	Node   *node.Node
	Params map[string]schema.Value
	Caller Caller
	// SkipsMerged gives the target of a contact who is merged meanwhile no event.
	SkipsMerged bool
}

// Caller is the session that a send came from. It binds, keeps the statistics, and takes the answer.
type Caller interface {
	// BindAt binds the statement again, at the clock that the catalog has recorded for it.
	BindAt(stmt *ast.TrackContacts, sch *schema.Schema, clock int64) (*write.SendPlan, error)
	// CommonEvent returns one event with the values that are the same for all contacts.
	CommonEvent(sch *schema.Schema, p *write.TrackPlan) (*change.Track, error)

	// CountRead is called for each batch, by several goroutines at once.
	CountRead(rows int64)
	CountWritten(done node.Written, rejected int)

	Message(text string) error
	Warn(text string)
	// PartialError adds to an error how many events were stored before it.
	PartialError(err error, stored uint64) error
}

// Run asks the catalog what has become of a send, and does what is left of it.
func (r Runner) Run(ctx context.Context, stmt *ast.TrackContacts, sch *schema.Schema, p *write.SendPlan) error {
	// A constant that does not fit must fail before the catalog remembers this statement.
	if _, err := r.Caller.CommonEvent(sch, &p.TrackPlan); err != nil {
		return err
	}
	statement := statementHash(stmt, r.Params)
	clock := p.Time
	// Such a send reads only what is before its clock, and an earlier write may have been in this very millisecond.
	if p.Interdependent() {
		clock++
	}
	send, err := r.Node.BeginSend(ctx, sch.Base, node.SendRequest{Event: p.Event.ID, ID: p.ID, Statement: statement, Clock: clock, Again: stmt.Again})
	if err != nil {
		return err
	}
	name := "the send " + phrase.Text(p.ID) + " of " + phrase.Name(p.Event.Name)
	switch {
	case send.Statement != statement:
		return diag.New(diag.Conflict, stmt.EventID.Span(), "%s was made with another condition or other values", name).
			WithHint("choose another ID, or add AGAIN to give the event to those who match and do not have it yet")
	case send.Done:
		return r.Caller.Message("nothing changed: " + name + " is complete; AGAIN adds those who match now and do not have it")
	case send.Clock != p.Time:
		p, err = r.Caller.BindAt(stmt, sch, send.Clock)
		if err != nil {
			return err
		}
	}
	if p.Interdependent() {
		p.HideEffects(r.recordedEvents(sch))
	}
	done, err := r.Track(ctx, sch, p, nil)
	if err == nil {
		err = r.Node.FinishSend(ctx, send)
	}
	if err != nil {
		return r.Caller.PartialError(err, done.Events)
	}
	// Events with this id came another way, or the catalog has forgotten the send.
	if !send.Resumed && !stmt.Again && done.Events > 0 && done.Duplicates > 0 {
		r.Caller.Warn(fmt.Sprintf("%s had the event already, so %s has grown by %d", phrase.Counted(done.Duplicates, "contact"), name, done.Events))
	}
	return r.Caller.Message(Summary(done, send))
}

// recordedEvents returns the event types as which triggers record their mails.
func (r Runner) recordedEvents(sch *schema.Schema) (types []schema.EventID) {
	for _, t := range r.Node.Catalog().Triggers(sch.Base) {
		if ev, ok := sch.Event(t.Rules().Record); ok {
			types = append(types, ev.ID)
		}
	}
	return types
}

// statementHash identifies the statement of a send, with the values of its parameters.
func statementHash(stmt *ast.TrackContacts, params map[string]schema.Value) uint64 {
	plain := *stmt
	plain.Again = false
	h := xxh3.New()
	_, _ = h.WriteString(print.Stmt(&plain))
	for _, name := range slices.Sorted(maps.Keys(params)) {
		_, _ = fmt.Fprintf(h, " %q %q %q", name, bind.ValueText(params[name]), params[name].Set)
	}
	return h.Sum64()
}

// Summary returns the message that answers a send.
func Summary(done node.Written, send node.Send) string {
	text := phrase.Counted(done.Events, "event") + " stored"
	if done.Duplicates > 0 {
		text += "; " + phrase.Counted(done.Duplicates, "contact") + " had it already"
	}
	if done.Missing > 0 {
		text += fmt.Sprintf("; %d deleted meanwhile", done.Missing)
	}
	if send.Resumed {
		text += "; went on with the send of " + calendar.FormatTimestamp(send.Clock)
	}
	return text
}
