package api

import (
	"cmp"
	"context"
	"errors"
	"unicode/utf8"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/marketing/merge"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// CheckContactID refuses a text that cannot be the id of a contact.
func CheckContactID(id string) error {
	if id == "" || len(id) > schema.MaxIDBytes || !utf8.ValidString(id) {
		return diag.New(diag.Invalid, diag.Span{}, "the id of a contact is a text of 1 to %d bytes of UTF-8", schema.MaxIDBytes)
	}
	return nil
}

var mergeRule = policy.Base("merge", auth.Ingest|auth.Erase)

// MergeResult says what a merge of two contacts has moved.
type MergeResult = merge.Result

// Merge moves one contact into another: see [merge.Contacts].
func (s *Session) Merge(ctx context.Context, base, source, target string) (merge.Result, error) {
	// The merge goes on if its client disconnects, because an unfinished one leaves events on both contacts.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.cfg.StatementTime)
	defer cancel()
	return guarded(ctx, s, mergeRule, base, func(ctx context.Context) (merge.Result, error) {
		sch, err := s.baseFor(mergeRule, base)
		if err := cmp.Or(err, CheckContactID(source), CheckContactID(target)); err != nil {
			return merge.Result{}, err
		}
		place, err := enterWrite(ctx, s, base, admission.Write{Kind: mergeVerb, MaxWait: admission.StatementWait})
		if err != nil {
			return merge.Result{}, err
		}
		defer place.Leave()
		registry := identity.Of(s.node, sch)
		stored, err := findStoredIDs(ctx, registry, []string{target}, []string{source})
		if err != nil {
			return merge.Result{}, s.userError(ctx, Request{}, err)
		}
		res, err := merge.Contacts(ctx, s.node, registry, sch, stored.of(source), stored.of(target))
		return res, s.userError(ctx, Request{}, err)
	})
}

// mergeContact runs MERGE CONTACT.
func (x *execution) mergeContact(ctx context.Context, stmt *ast.MergeContact) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	from, into, err := write.MergeContact(stmt, x.bindOptions(sch))
	if err != nil {
		return err
	}
	// As in Merge, a client that disconnects does not stop the merge.
	lasting, cancel := context.WithTimeout(context.WithoutCancel(ctx), x.statementTime())
	defer cancel()
	defer context.AfterFunc(ctx, func() {
		// KILL, the time limit and a revocation do stop it. Only those give a *diag.Error as the cause.
		if _, ended := errors.AsType[*diag.Error](context.Cause(ctx)); ended {
			cancel()
		}
	})()
	res, err := merge.Contacts(lasting, x.node, identity.Of(x.node, sch), sch, from, into)
	x.written.Add(mergeChanges(res))
	switch {
	case err != nil:
		return err
	case !res.Merged:
		return x.to.Message(summary(change.Result{Missing: 1}))
	}
	answer := "1 contact merged"
	if res.Events+res.Duplicates+res.Objects > 0 {
		answer += ", " + summary(change.Result{Events: res.Events, Duplicates: res.Duplicates, Objects: res.Objects})
	}
	if res.Refusals > 0 {
		answer += "; the target is unsubscribed from " + phrase.Counted(res.Refusals, "channel") + ", because the source had said no"
	}
	return x.to.Message(answer)
}

// mergeChanges converts the result of a merge to that of a write, for the audit log and the statistics.
func mergeChanges(res merge.Result) *change.Result {
	did := &change.Result{Events: res.Events, Duplicates: res.Duplicates, Objects: res.Objects}
	if res.Merged {
		did.Updated = 1
		did.Deleted = 1
	}
	return did
}
