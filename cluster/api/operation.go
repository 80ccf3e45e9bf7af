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

// operation is a request that may take several writes and move many contacts, such as an upload or a replaced definition. Live segments
// treat it as one change of each contact: the shards hold back its transitions until it ends. It also reports how many transitions each
// trigger gets.
type operation struct {
	session *Session
	sch     *schema.Schema // when it began
	cause   transition.Cause
	effects write.Effects

	store  node.Store      // where the operation writes: the node, or dryRun
	step   *node.Step      // nil in a dry run
	dryRun *node.Rehearsal // records the changes, and replays them on copies of the shards; nil unless this is a dry run

	refreshes *refresh // that it is, or nil
}

// beginOperation returns an operation. The caller must call its end. With the id 0 it gets a random one.
func (s *Session) beginOperation(sch *schema.Schema, id uint64, cause transition.Cause, effects write.Effects) (o *operation, err error) {
	o = &operation{session: s, sch: sch, cause: cause, effects: effects, store: s.node}
	if !effects.DryRun {
		o.step = s.node.NewStep(live.Operation{ID: id, Cause: cause, Silent: effects.Silent})
		return o, nil
	}
	// The dry run tracks transitions only if the caller may be told of a trigger.
	o.dryRun, err = s.node.Rehearse(sch.Base, len(s.knownTriggers(sch)) > 0)
	o.store = o.dryRun
	return o, err
}

// silencedIf applies triggers = false to the changes of choices. These take effect at once, so no operation can hold or count them.
func silencedIf(ctx context.Context, silent bool, cause transition.Cause) context.Context {
	if !silent {
		return ctx
	}
	return node.WithOperation(ctx, live.Operation{Cause: cause, Silent: true})
}

// countingContext returns the context for the writes that may move contacts. If the caller may know of a trigger, their transitions are
// held back, so that end can count them.
func (o *operation) countingContext(ctx context.Context) context.Context {
	if o.step != nil && len(o.session.knownTriggers(o.sch)) > 0 {
		o.step.Hold(o.sch)
	}
	return o.step.Context(ctx)
}

// end ends the operation, and returns what triggers get of it. failed is the error of the operation's work, and takes precedence over
// end's own.
func (o *operation) end(ctx context.Context, failed error) (_ *protocol.Triggers, err error) {
	var seen node.Foreseen
	// The step is ended after a failure too. What was written stays, and its transitions must not wait for a timeout.
	if o.dryRun != nil {
		defer o.dryRun.Close()
	} else {
		seen.Moved, err = o.step.End(ctx)
	}
	if failed != nil {
		return nil, failed
	}
	if o.dryRun != nil {
		seen, err = o.dryRun.Moved(ctx, o.cause)
	} else if known, ok := errors.AsType[*diag.Error](err); ok && known.SaysTryAgain() {
		// The writes have taken effect, so the error must not invite a retry.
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
		// The trigger's option causes leaves such transitions out.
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

// beginDefinition begins the operation of a CREATE, with the effects that its options choose.
func (x *execution) beginDefinition(options []ast.Option) (*operation, error) {
	sch, err := x.schema()
	if err != nil {
		return nil, err
	}
	effects, err := write.EffectsOf(options)
	if err != nil {
		return nil, err
	}
	if err := x.checkSilence(sch, effects.Silent, definedName(x.tree.stmt)); err != nil {
		return nil, err
	}
	return x.beginOperation(sch, 0, transition.Definition, effects)
}

// checksEffects extends a statement's check by a check of its options. check may be nil.
func checksEffects[S ast.Stmt](options func(S) []ast.Option, check checkFunc[S]) checkFunc[S] {
	return func(x *execution, stmt S, sch *schema.Schema, opt bind.Options) error {
		_, err := write.EffectsOf(options(stmt))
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

// inSeries returns the context for an admitted statement. A write joins the request's Series, if there is one.
func (x *execution) inSeries(ctx context.Context, stmt ast.Stmt) context.Context {
	series := x.req.Series
	if series == nil || ast.TraitsOf(stmt).Kind != ast.StmtWrite {
		return ctx
	}
	// The first write begins the step.
	if sch, err := x.schema(); err == nil && series.step == nil {
		series.step = x.node.NewStep(live.Operation{Cause: transition.Write})
		series.step.Hold(sch)
	}
	return series.step.Context(ctx)
}
