package api

import (
	"context"
	"io"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

var ingestRule = policy.Base("ingest", auth.Ingest)

// findRule also requires read, where rows find their contacts by an attribute: the fate of a row reveals who has its value.
var findRule = policy.Base("finding contacts by an attribute", auth.Ingest|auth.Read)

// Ingest takes a batch of rows: see [intake.Writer.Ingest].
func (s *Session) Ingest(ctx context.Context, req intake.Request) (*intake.Result, error) {
	rule := ingestRule
	req.Permit = s.permit
	if req.By != "" {
		rule = findRule
	}
	// A COPY compares its rows with the stored ones. That goes through compareRows, which applies the caller's policy.
	if req.Copy != nil {
		load := *req.Copy
		load.Ask = func(ctx context.Context, q *diff.Question) (*diff.Answer, error) {
			return s.compareRows(ctx, req.Base, q)
		}
		req.Copy = &load
		rule = policy.OfReplacing(rule, slices.ContainsFunc(load.Options, ast.Option.Replaces))
	}
	return guarded(ctx, s, policy.OfRows(rule, req.Effects).Into(req.Target), req.Base, func(ctx context.Context) (*intake.Result, error) {
		if !s.anonymous() {
			req.Body = revocableBody{req.Body, s}
		}
		leave, err := enterBatch(ctx, s, &req)
		if err != nil {
			return nil, err
		}
		defer leave()
		defer s.metrics.Batches.AddSince(time.Now())
		return s.ingest(ctx, req)
	})
}

// ingest writes the rows of an authorised request as one operation, or tries them in a dry run.
func (s *Session) ingest(ctx context.Context, req intake.Request) (*intake.Result, error) {
	sch, err := s.node.Schema(req.Base)
	if err != nil {
		return nil, err
	}
	if err := s.checkSilence(sch, req.Effects.Silent, anyRows); err != nil {
		return nil, err
	}
	op, err := s.beginOperation(sch, req.OperationID(sch.OriginID()), transition.Write, req.Effects)
	if err != nil {
		return nil, err
	}
	to := s.intake
	req.Step = op.step
	if req.Bulk {
		op.step.MarkHistory()
	}
	// A dry run only records its changes. It must not use up the idempotency key of the real batch.
	if req.Effects.DryRun {
		to = to.Through(op.storeOfRows())
		req.BatchKey = ""
		req.Bulk = false
	} else if req.Counted {
		op.countingContext(ctx)
	}
	res, failed := to.Ingest(ctx, req)
	// The operation is ended after a failure too: the rows before it are stored, and their transitions must be released.
	triggers, err := op.end(ctx, failed)
	switch {
	case err != nil && req.Effects.DryRun:
		return nil, err
	case failed != nil, err != nil && req.Lookup:
		return res, err // with the result, so that the stored rows are audited
	case err != nil: // the rows are stored, and an error would make the client send them again
		res.Notes = append(res.Notes, "a group could not be told that the batch is complete, and records its transitions a minute after it is back")
	case req.Effects.DryRun:
		// A dry run does not look up which contacts exist, so it cannot tell new ones from old ones.
		res.Created = 0
		res.Updated = 0
		res.DryRun = true
		if why := s.whyUncounted(sch); why != "" {
			res.Notes = append(res.Notes, why)
		}
	}
	res.Triggers = triggers
	return res, nil
}

// FindContacts returns the contacts that the rows of a block of a load refer to: see [intake.Writer.FindContacts].
func (s *Session) FindContacts(ctx context.Context, base string, sought intake.Sought) ([]ingest.Match, error) {
	return guarded(ctx, s, findRule, base, func(ctx context.Context) ([]ingest.Match, error) {
		return s.intake.FindContacts(ctx, base, sought, s.permit)
	})
}

// FindSuppressed returns which rows of a block of a load would be refused: see [intake.Writer.FindSuppressed].
func (s *Session) FindSuppressed(ctx context.Context, base string, q protocol.SuppressionQuestion) (protocol.SuppressionAnswer, error) {
	return guarded(ctx, s, ingestRule, base, func(ctx context.Context) (protocol.SuppressionAnswer, error) {
		return s.intake.FindSuppressed(ctx, base, q)
	})
}

func (s *Session) permit(q *plan.Query, sch *schema.Schema) error { return s.policy(sch).Permit(q) }

// revocableBody is a request body that fails as soon as its sender's access has ended. Cancelling the context does that too, but a moment
// later.
type revocableBody struct {
	body   io.Reader
	sender *Session
}

// Read is part of io.Reader.
func (r revocableBody) Read(p []byte) (int, error) {
	n, err := r.body.Read(p)
	// The check follows the read, which may have blocked for a long time.
	if ended := r.sender.stillValid(); ended != nil {
		return 0, ended
	}
	return n, err
}

// Fit adds columns to the schema, or widens their types, for the fields of some rows: see [intake.Writer.Fit].
func (s *Session) Fit(ctx context.Context, base, target string, fields []write.Field) (*schema.Schema, error) {
	return guarded(ctx, s, ingestRule.Into(target), base, func(ctx context.Context) (*schema.Schema, error) {
		sch, err := s.intake.Fit(ctx, base, target, fields)
		if err != nil {
			return nil, err
		}
		return s.policy(sch).Schema(sch), nil
	})
}

// OpenLoad begins a load, or returns how far it has come: see [intake.Writer.OpenLoad].
func (s *Session) OpenLoad(ctx context.Context, base, key string, again bool) (catalog.Load, error) {
	return guarded(ctx, s, ingestRule, base, func(ctx context.Context) (catalog.Load, error) {
		return s.intake.OpenLoad(ctx, base, key, again)
	})
}

// AdvanceLoad records the progress of a load: see [intake.Writer.AdvanceLoad].
func (s *Session) AdvanceLoad(ctx context.Context, base string, to *catalog.LoadChange) (catalog.Load, error) {
	return guarded(ctx, s, ingestRule, base, func(ctx context.Context) (catalog.Load, error) {
		return s.intake.AdvanceLoad(ctx, base, to)
	})
}

// LoadBlocks takes blocks of one load: see [intake.Writer.LoadBlocks].
func (s *Session) LoadBlocks(ctx context.Context, base string, blocks []intake.Block) ([]*intake.Result, error) {
	silent := len(blocks) > 0 && blocks[0].Silent
	replaces := slices.ContainsFunc(blocks, func(b intake.Block) bool { return b.Replaces })
	return forBlocks(ctx, s, base, silent, replaces, func(ctx context.Context, _ *schema.Schema) ([]*intake.Result, error) {
		place, err := enterWrite(ctx, s, base, writeOfBlocks(blocks...))
		if err != nil {
			return nil, err
		}
		defer place.Leave()
		defer s.metrics.Blocks.AddSince(time.Now())
		return s.intake.LoadBlocks(ctx, base, blocks)
	})
}

// LoadRows takes a block of a load of a look-up: see [intake.Writer.LoadRows].
func (s *Session) LoadRows(ctx context.Context, base, lookup string, b intake.Block) (*intake.Result, error) {
	return forLoad(ctx, s, base, b.Silent, func(ctx context.Context, _ *schema.Schema) (*intake.Result, error) {
		place, err := enterWrite(ctx, s, base, writeOfBlocks(b))
		if err != nil {
			return nil, err
		}
		defer place.Leave()
		defer s.metrics.Blocks.AddSince(time.Now())
		return s.intake.LoadRows(ctx, base, lookup, b)
	})
}
