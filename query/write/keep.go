package write

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// ChangeKeep returns the schema after ALTER EVENT … KEEP, unless a definition needs events that would expire.
func ChangeKeep(s *ast.AlterEvent, sch *schema.Schema, opt bind.Options) (*schema.Schema, error) {
	out, err := AlterEvent(s, sch)
	if err != nil {
		return nil, err
	}
	before, _ := sch.Event(s.Name.Name)
	after, _ := out.Event(s.Name.Name)
	switch {
	case after.Keep == before.Keep:
		return sch, nil
	case before.Keep != 0 && after.Keep > before.Keep:
		return out, nil
	}
	for _, direct := range eventUsers(sch, before) {
		for _, user := range append([]*schema.Segment{direct}, allUsers(sch, direct.ID)...) {
			if err := survivesKeep(s, user, sch, out, opt); err != nil {
				return nil, err
			}
		}
	}
	if name := bind.BrokenTrigger(sch, func() *schema.Schema { return out }, opt); name != "" {
		return nil, diag.New(diag.Conflict, s.Keep.At, "the trigger %s needs events of %s for longer than %s", phrase.Name(name), phrase.Name(s.Name.Name), s.Keep.Text).
			WithHint("keep them longer, or shorten its windows and delays first")
	}
	return out, nil
}

// survivesKeep checks a definition that reads events whose retention is shortened.
func survivesKeep(s *ast.AlterEvent, user *schema.Segment, before, after *schema.Schema, opt bind.Options) error {
	if user.IsChannel() {
		return diag.New(diag.Conflict, s.Keep.At, "the channel %s reads events of %s, so their expiry could take away an opt-out", phrase.Name(user.Name), phrase.Name(s.Name.Name)).
			WithHint("record the opt-outs with UNSUBSCRIBE and take the events out of its CONSENT first, or remove other events with DELETE FROM")
	}
	err := bind.Valid(user, after, opt)
	if err == nil || bind.Valid(user, before, opt) != nil {
		return nil
	}
	b := broken{user, err}
	return diag.New(diag.Conflict, s.Keep.At, "the %s %s would not be valid: %s", segmentWord(user), phrase.Name(user.Name), b.reason()).
		WithHint("keep the events longer, or change or drop %s first", phrase.Name(user.Name))
}

func setKeep(ev *schema.EventType, duration *ast.Literal) (err error) {
	if ev.Object {
		return diag.New(diag.Invalid, duration.At, "objects are kept until they are deleted, so %s takes no KEEP", phrase.Name(ev.Name))
	}
	ev.Keep, err = keep(duration)
	return err
}
