package write

import (
	"errors"
	"maps"
	"slices"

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
		if after.IsHistory() {
			after.History.ForgetBefore(opt.Clock - before.Keep.Milliseconds())
		}
		return out, nil
	}
	if channel := channelOfEvents(sch, before); channel != nil {
		return nil, diag.New(diag.Conflict, s.Keep.At, "the channel %s reads events of %s, so their expiry could take away an opt-out", phrase.Name(channel.Name), phrase.Name(s.Name.Name)).
			WithHint("record the opt-outs with UNSUBSCRIBE and take the events out of its CONSENT first, or remove other events with DELETE FROM")
	}
	check := NewKeepCheck(out, after.ID, opt)
	if b := check.brokenDefinition(); b != nil {
		return nil, diag.New(diag.Conflict, s.Keep.At, "the %s %s would not be valid: %s", segmentWord(b.segment), phrase.Name(b.segment.Name), b.reason()).
			WithHint("keep the events longer, or change or drop %s first", phrase.Name(b.segment.Name))
	}
	if name := check.brokenTrigger(); name != "" {
		return nil, diag.New(diag.Conflict, s.Keep.At, "the trigger %s needs events of %s for longer than %s", phrase.Name(name), phrase.Name(s.Name.Name), s.Keep.Text).
			WithHint("keep them longer, or shorten its windows and delays first")
	}
	return out, nil
}

// channelOfEvents returns a channel that reads the events of a type, directly or through other definitions, or nil.
func channelOfEvents(sch *schema.Schema, ev *schema.EventType) *schema.Segment {
	readers := eventUsers(sch, ev)
	if !ev.IsHistory() {
		readers = append(readers, users(sch, readsAnyEvent)...)
	}
	for _, direct := range readers {
		for _, user := range append(allUsers(sch, direct.ID), direct) {
			if user.IsChannel() {
				return user
			}
		}
	}
	return nil
}

// readsAnyEvent says whether a definition has ANY EVENT, for which it lists no event types.
func readsAnyEvent(g *schema.Segment) (found bool) {
	if g.Static() {
		return false
	}
	texts := []string{g.Text}
	for _, part := range g.Parts {
		texts = append(texts, part.Text)
	}
	for _, text := range texts {
		items, _ := bind.ParseFields("(" + text + ")") // an empty text has none
		for _, item := range items {
			ast.Walk(item.X, func(x ast.Expr) bool {
				found = found || slices.ContainsFunc(ast.Selectors(x), func(s *ast.Selector) bool { return s != nil && s.Any })
				return !found
			})
		}
	}
	return found
}

// KeepCheck finds the windows that reach beyond the KEEP of one event type. It lifts the KEEP of the other types, since a window that
// has outgrown one of those would hide the others of its definition.
type KeepCheck struct {
	limited   *schema.Schema // only that type has KEEP
	unlimited *schema.Schema // no type has
	opt       bind.Options
}

// NewKeepCheck returns the check of the KEEP that an event type has in a schema.
func NewKeepCheck(sch *schema.Schema, event schema.EventID, opt bind.Options) KeepCheck {
	c := KeepCheck{limited: sch.Clone(), unlimited: sch.Clone(), opt: bind.Options{Clock: opt.Clock, Tables: opt.Tables}}
	for i := range sch.Events {
		c.unlimited.Events[i].Keep = 0
		if sch.Events[i].ID != event {
			c.limited.Events[i].Keep = 0
		}
	}
	return c
}

// Try returns the error of binding something stored, if the KEEP is its cause.
func (c KeepCheck) Try(bindStored func(*schema.Schema, bind.Options) error) error {
	if err := bindStored(c.limited, c.opt); err != nil && bindStored(c.unlimited, c.opt) == nil {
		return err
	}
	return nil
}

// broken is a definition that would not bind.
type broken struct {
	segment *schema.Segment
	why     error
}

// reason says what is wrong with the definition.
func (b *broken) reason() string {
	if known, ok := errors.AsType[*diag.Error](b.why); ok {
		return known.Msg
	}
	return b.why.Error()
}

func (c KeepCheck) brokenDefinition() *broken {
	for g := range c.limited.Definitions() {
		strict := *g
		strict.ForGuards = false // the values of guards are bound without regard to retention
		if err := c.Try(func(sch *schema.Schema, opt bind.Options) error { return bind.Valid(&strict, sch, opt) }); err != nil {
			return &broken{g, err}
		}
	}
	return nil
}

// brokenTrigger returns the name of a trigger or a step, or "". bind.BrokenTrigger cannot serve: it binds as a running trigger does,
// without regard to retention.
func (c KeepCheck) brokenTrigger() string {
	triggers, ok := c.opt.Tables.(interface {
		bind.TriggerFields
		bind.EventTriggers
	})
	if !ok {
		return ""
	}
	fields, onEvents := triggers.TriggerFields(), triggers.EventTriggers()
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		for _, query := range queriesOfTrigger(fields[name], onEvents[name]) {
			err := c.Try(func(sch *schema.Schema, opt bind.Options) error {
				_, err := bind.Query(query, sch, opt)
				return err
			})
			if err != nil {
				return name
			}
		}
	}
	return ""
}

// queriesOfTrigger returns a SELECT for each expression of a trigger. onEvent is nil if it is on a segment.
func queriesOfTrigger(fields string, onEvent *bind.EventTrigger) (queries []*ast.Select) {
	on := &ast.TriggerEvent{Name: ast.Ident{Name: bind.ContactsTable}}
	if onEvent != nil {
		var err error
		if on, err = onEvent.Tree(); err != nil {
			return nil // it fails under any KEEP
		}
	}
	items, _ := bind.ParseFields(fields) // an empty text has none
	if on.After != nil {
		items = append(items, ast.Item{X: on.After})
	}
	for _, item := range items {
		queries = append(queries, &ast.Select{Items: []ast.Item{item}, From: on.Name, As: on.As})
	}
	if on.Where != nil {
		queries = append(queries, &ast.Select{Items: []ast.Item{{Star: true}}, From: on.Name, As: on.As, Where: on.Where})
	}
	return queries
}

func setKeep(ev *schema.EventType, duration *ast.Literal) (err error) {
	if ev.Object {
		return diag.New(diag.Invalid, duration.At, "objects are kept until they are deleted, so %s takes no KEEP", phrase.Name(ev.Name))
	}
	ev.Keep, err = keep(duration)
	return err
}
