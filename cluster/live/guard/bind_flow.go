package guard

import (
	"math"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// flow binds the later steps and the hold-out. It comes after the option record.
func (b *binder) flow(stmt *ast.CreateTrigger, r *Rules, sch *schema.Schema) {
	if len(stmt.Steps) > maxLaterSteps {
		b.fail(diag.New(diag.Limit, stmt.Steps[maxLaterSteps].After.At, "a flow has at most %d steps after the first", maxLaterSteps).
			WithHint("let a second flow begin with the recorded mails of this one"))
	}
	var length int64
	for _, step := range stmt.Steps {
		wait := b.duration("THEN AFTER", step.After, 0)
		r.Steps = append(r.Steps, wait)
		length += wait
	}
	r.StepChannels = b.stepChannels(stmt.Steps, sch)
	if stmt.Event != nil && length > 0 {
		if ev, ok := sch.Event(stmt.Event.Name.Name); ok && ev.Keep > 0 && r.After+length >= ev.Keep.Milliseconds() {
			b.fail(diag.New(diag.Invalid, stmt.Event.Name.At, "the events %s are kept for %s, so none would be left for the last step",
				phrase.Name(ev.Name), calendar.FormatDuration(ev.Keep.Milliseconds())).WithHint("write shorter waits"))
		}
	}
	g := stmt.Guards
	r.Holdout = b.holdout(g.Holdout)
	if recorded := b.eventType(g.RecordHoldout, sch); recorded != nil && r.Holdout > 0 {
		r.RecordHoldout = recorded.Name
		if r.Record == "" || r.Record == recorded.Name {
			b.fail(diag.New(diag.Invalid, g.RecordHoldout.At, "record_holdout needs record, with another event type").WithHint("write record = sent, record_holdout = held_out"))
		}
	}
}

// stepChannels returns Rules.StepChannels. Each must be declared, since a step has no other way to an address and a receiver.
func (b *binder) stepChannels(steps []ast.FlowStep, sch *schema.Schema) (names []string) {
	for i, step := range steps {
		if step.Channel == nil {
			continue
		}
		declared, err := bind.Channel(*step.Channel, sch)
		if err != nil {
			b.fail(err)
			return nil
		}
		if names == nil {
			names = make([]string, len(steps))
		}
		names[i] = declared.Name
	}
	return names
}

// holdout returns a percentage as a number of buckets.
func (b *binder) holdout(l *ast.Literal) int {
	if l == nil {
		return 0
	}
	percent, err := strconv.ParseFloat(l.Text, 64)
	buckets := math.Round(percent * 100)
	if err != nil || percent < 0 || percent >= 100 || buckets/100 != percent {
		b.fail(diag.New(diag.Limit, l.At, "holdout takes a percentage below 100, with at most two decimals").WithHint("write holdout = 10"))
	}
	return int(buckets)
}
