package api

import (
	"context"
	"errors"
	"slices"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// operation is a request that may move many contacts, such as an upload or a replaced definition. It is one step for each of them, and
// says what triggers get of it.
type operation struct {
	session *Session
	sch     *schema.Schema // when it began
	cause   transition.Cause
	effects write.Effects

	store     node.Store      // the node, or the rehearsal
	step      *node.Step      // nil in a dry run
	rehearsal *node.Rehearsal // nil unless it is one
}

// beginOperation returns an operation, which end must end. An id of 0 is made up.
func (s *Session) beginOperation(sch *schema.Schema, id uint64, cause transition.Cause, effects write.Effects) (o *operation, err error) {
	if err := s.checkEffects(sch, effects); err != nil {
		return nil, err
	}
	o = &operation{session: s, sch: sch, cause: cause, effects: effects, store: s.node}
	if !effects.DryRun {
		o.step = s.node.NewStep(live.Operation{ID: id, Cause: cause, Silent: effects.Silent})
		return o, nil
	}
	o.rehearsal, err = s.node.Rehearse(sch.Base, len(s.knownTriggers(sch)) > 0)
	o.store = o.rehearsal
	return o, err
}

// checkEffects refuses what the cluster cannot do yet.
func (s *Session) checkEffects(sch *schema.Schema, effects write.Effects) error {
	if effects.Silent && live.Any(sch) {
		return s.node.CanSilence()
	}
	return nil
}

// counted returns the context for what moves contacts, so that their transitions are counted if anybody is to be told.
func (o *operation) counted(ctx context.Context) context.Context {
	if o.step != nil && len(o.session.knownTriggers(o.sch)) > 0 {
		o.step.Hold(o.sch)
	}
	return o.step.Context(ctx)
}

// end is given the error of the operation's work, and returns that or its own.
func (o *operation) end(ctx context.Context, failed error) (_ *protocol.Triggers, err error) {
	var seen node.Foreseen
	if o.rehearsal != nil {
		defer o.rehearsal.Close()
	} else {
		seen.Moved, err = o.step.End(ctx)
	}
	if failed != nil {
		return nil, failed
	}
	if o.rehearsal != nil {
		seen, err = o.rehearsal.Moved(ctx, o.cause)
	} else if known, ok := errors.AsType[*diag.Error](err); ok && known.SaysTryAgain() {
		err = known.AfterChanges("the request has taken effect; its transitions are recorded a minute after the group is back")
	}
	return o.session.triggered(o.sch, seen, o.cause, o.effects.Silent), err
}

// knownTriggers returns the triggers of a base that SHOW TRIGGERS would list for the caller.
func (s *Session) knownTriggers(sch *schema.Schema) []*catalog.Trigger {
	p := s.policy(sch)
	if !p.Roles.Has(auth.Export) {
		return nil
	}
	return slices.DeleteFunc(s.node.Catalog().Triggers(sch.Base), func(t *catalog.Trigger) bool { return p.Mask.CheckTrigger(&t.TriggerDefinition) != nil })
}

// triggered says which triggers get how many of an operation's transitions; nil if none gets any.
func (s *Session) triggered(sch *schema.Schema, seen node.Foreseen, cause transition.Cause, silent bool) *protocol.Triggers {
	if len(seen.Moved)+len(seen.Uncounted) == 0 {
		return nil
	}
	var all protocol.Triggers
	for _, t := range s.knownTriggers(sch) {
		if !t.Guards.Chooses(cause) {
			continue
		}
		got := protocol.Triggered{Trigger: t.Name, Silenced: silent, Uncounted: seen.Uncounted[t.Segment]}
		if t.Entered && !got.Uncounted {
			got.Entered = seen.Moved[t.Segment].Entered
		}
		if t.Left && !got.Uncounted {
			got.Left = seen.Moved[t.Segment].Left
		}
		if got.Entered+got.Left > 0 || got.Uncounted {
			all = append(all, got)
		}
	}
	if all == nil {
		return nil
	}
	return &all
}

// beginDefinition begins the operation of a CREATE with options.
func (x *execution) beginDefinition(options []ast.Option) (*operation, error) {
	sch, err := x.schema()
	if err != nil {
		return nil, err
	}
	effects, err := write.EffectsOf(options)
	if err != nil {
		return nil, err
	}
	return x.beginOperation(sch, 0, transition.Definition, effects)
}

// checksEffects adds to the check of a statement that of its options.
func checksEffects[S ast.Stmt](options func(S) []ast.Option, check checkFunc[S]) checkFunc[S] {
	return func(x *execution, stmt S, sch *schema.Schema, opt bind.Options) error {
		effects, err := write.EffectsOf(options(stmt))
		if err == nil {
			err = x.checkEffects(sch, effects)
		}
		if err != nil || check == nil {
			return err
		}
		return check(x, stmt, sch, opt)
	}
}

// Series makes the writes of several requests to one base one step for each contact, as when a driver runs a statement once for each row
// of parameters. The zero value is ready, and End must follow the last request. It is not for concurrent use.
type Series struct{ step *node.Step }

// End records the transitions of the requests.
func (s *Series) End(ctx context.Context) error {
	_, err := s.step.End(ctx)
	return err
}

// inSeries returns the context for a statement that was admitted.
func (x *execution) inSeries(ctx context.Context, stmt ast.Stmt) context.Context {
	series := x.req.Series
	if series == nil || ast.TraitsOf(stmt).Kind != ast.StmtWrite {
		return ctx
	}
	if sch, err := x.schema(); err == nil && series.step == nil {
		series.step = x.node.NewStep(live.Operation{Cause: transition.Write})
		series.step.Hold(sch)
	}
	return series.step.Context(ctx)
}
