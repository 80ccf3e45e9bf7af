package api

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// This file has the requests by which the client of a COPY runs its load as one operation.

// forLoad authorises and runs such a request. silent says that the load hides its transitions from triggers.
func forLoad[T any](ctx context.Context, s *Session, base string, silent bool, do func(context.Context, *schema.Schema) (T, error)) (T, error) {
	return forBlocks(ctx, s, base, silent, false, do)
}

// forBlocks is forLoad for a request with blocks, which may replace events.
func forBlocks[T any](ctx context.Context, s *Session, base string, silent, replaces bool, do func(context.Context, *schema.Schema) (T, error)) (T, error) {
	rule := policy.OfRows(policy.OfReplacing(ingestRule, replaces), write.Effects{Silent: silent})
	return guarded(ctx, s, rule, base, func(ctx context.Context) (none T, _ error) {
		sch, err := s.node.Schema(base)
		if err != nil {
			return none, err
		}
		if err := s.checkSilence(sch, silent, anyRows); err != nil {
			return none, err
		}
		return do(ctx, sch)
	})
}

// KeepLoad is the heartbeat of a load. It keeps the operation open, also in the groups that get no rows for a while.
func (s *Session) KeepLoad(ctx context.Context, base string, load intake.Running) error {
	_, err := forLoad(ctx, s, base, load.Silent, func(ctx context.Context, sch *schema.Schema) (any, error) {
		return nil, s.node.KeepOperation(ctx, sch, load.Operation(sch.OriginID()))
	})
	return err
}

// EndLoad releases the transitions of a load, whether it has finished or not, and says which triggers get them.
func (s *Session) EndLoad(ctx context.Context, base string, load intake.Running) (*protocol.Triggers, error) {
	return forLoad(ctx, s, base, load.Silent, func(ctx context.Context, sch *schema.Schema) (*protocol.Triggers, error) {
		moved, err := s.node.CloseOperation(ctx, sch, load.Operation(sch.OriginID()).ID)
		return s.triggered(sch, node.Foreseen{Moved: moved}, transition.Load, load.Silent), err
	})
}

// PeekLoad returns how far a load has come, and records nothing: see [intake.Writer.PeekLoad].
func (s *Session) PeekLoad(ctx context.Context, base, key string, former []string) (catalog.Load, error) {
	return guarded(ctx, s, ingestRule, base, func(context.Context) (catalog.Load, error) { return s.intake.PeekLoad(base, key, former) })
}

// CompareRows compares the rows of a COPY with those that its target has stored: see [intake.Writer.Compare].
func (s *Session) CompareRows(ctx context.Context, base string, q diff.Question) (*diff.Answer, error) {
	rule := policy.OfReplacing(policy.Base("comparing rows", auth.Ingest), q.Reads()).Into(q.Target)
	return guarded(ctx, s, rule, base, func(ctx context.Context) (*diff.Answer, error) { return s.compareRows(ctx, base, &q) })
}

// compareRows is the comparison under the caller's policy.
func (s *Session) compareRows(ctx context.Context, base string, q *diff.Question) (*diff.Answer, error) {
	sch, err := s.node.Schema(base)
	if err != nil {
		return nil, err
	}
	may := s.policy(sch)
	// An event type may remember that rows replace events, which the options of a COPY then do not show.
	if q.Reads() && (!may.Roles.Has(auth.Erase) || !may.Roles.Has(auth.Read)) {
		return nil, diag.New(diag.Forbidden, diag.Span{}, "a COPY into %s replaces events, which needs the roles erase and read", phrase.Name(q.Target)).
			WithHint("have them granted, or leave corrections out with the option rows = 'repeat'")
	}
	// Whether an event is stored would confirm a guess of its values.
	if err := may.Mask.CheckHistory(q.Target); err != nil {
		return nil, err
	}
	if q.Kind == diff.AskHolders { // it tells what a search by that attribute does
		if !may.Roles.Has(auth.Read) {
			return nil, diag.New(diag.Forbidden, diag.Span{}, "finding contacts by an attribute needs the role read").WithHint("have it granted")
		}
		if err := finder.New(s.node).Check(finder.Question{Base: base, By: q.By, Permit: s.permit}); err != nil {
			return nil, err
		}
	}
	isMasked := func(c diff.Column) bool {
		attr, _ := sch.Attr(c.Name)
		return q.Target == bind.ContactsTable && may.Mask.Attribute(attr.ID)
	}
	// Whether a row would change its record reveals the stored values, so that needs read, and no masked column. Whether an event is
	// stored is told to the role ingest, since a load of events cannot work without it.
	if (q.Kind == match.AskEffects || q.Show) && (!may.Roles.Has(auth.Read) || slices.ContainsFunc(q.Columns, isMasked)) {
		return &diff.Answer{Withheld: true}, nil
	}
	return s.intake.Compare(ctx, base, q)
}

// Tried is the answer to the dry run of a COPY.
type Tried struct {
	Schema *schema.Schema `json:"schema"` // that the base would have
	// Counts says that the base has triggers which the caller may know of, or withdrawals that contacts could lift. Else blocks would
	// tell nothing.
	Counts   bool               `json:"counts"`
	Note     string             `json:"note,omitempty"` // why transitions are not counted, where there may be some
	Triggers *protocol.Triggers `json:"triggers,omitempty"`
	Lifted   uint64             `json:"lifted,omitempty"` // see intake.Result
}

// TryLoad is the dry run of a COPY: see [intake.Trial].
func (s *Session) TryLoad(ctx context.Context, trial intake.Trial) (Tried, error) {
	return forBlocks(ctx, s, trial.Base, trial.Silent, trial.Replaces, func(ctx context.Context, sch *schema.Schema) (Tried, error) {
		op, err := s.beginOperation(sch, 0, transition.Load, write.Effects{Silent: trial.Silent, DryRun: true})
		if err != nil {
			return Tried{}, err
		}
		res := Tried{Counts: len(s.knownTriggers(sch)) > 0, Note: s.whyUncounted(sch)}
		res.Counts = res.Counts || trial.Target == bind.ContactsTable && s.foreseesLifts(sch)
		ctx, lifts := consent.CountLifts(ctx)
		res.Triggers, err = op.end(ctx, s.intake.Through(op.storeOfRows()).Try(ctx, trial))
		res.Lifted = lifts.Contacts()
		if err != nil {
			return Tried{}, err
		}
		// The dry run's store has the schema as the load would have left it.
		sch, err = op.store.Schema(trial.Base)
		res.Schema = s.policy(sch).Schema(sch)
		return res, err
	})
}

// whyUncounted returns a note if the caller of a dry run may not learn what triggers would get. The note does not reveal whether the base
// has any.
func (s *Session) whyUncounted(sch *schema.Schema) string {
	if live.Tracks(sch) && !s.policy(sch).Roles.Has(auth.Export) {
		return "what triggers would get was not counted, because that needs the role export"
	}
	return ""
}
