package api

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/internal/writeback"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/change"
)

// An id in the rows of a segment refers to the contact that has exactly that id. If there is none, it refers to the contact with the id as
// tabular.PlainID repairs it, such as 17850 for 17850.0. An e-mail address also matches in another case.

// ambiguousID is an id that may stand for another.
type ambiguousID struct {
	written string
	others  []string         // in the order in which they are tried
	bad     tabular.RowError // the error if no contact has exactly this id; without a Reason there is none
}

// alternativesOf returns the ids that an id may stand for. ok is false if it stands only for itself.
func (m *memberRows) alternativesOf(ctx context.Context, id []byte) (l ambiguousID, ok bool, err error) {
	isAddress := bytes.IndexByte(id, '@') >= 0
	if m.exact || !isAddress && !tabular.MayMend(id) {
		return l, false, nil
	}
	l.written = string(id)
	plain, _, unfit := tabular.PlainID(id)
	// An id that cannot be repaired is still valid if a contact has it as it is written.
	if unfit != nil {
		l.bad.Reason = unfit.Error()
		return l, true, nil
	}
	l.others = []string{string(plain)}
	if isAddress {
		// The scan for these is made only once, and only if the upload has an address.
		if m.capitals == nil {
			m.capitals, err = m.addressesWithCapitals(ctx)
			if err != nil {
				return l, false, err
			}
		}
		small := strings.ToLower(l.others[0])
		l.others = append(l.others, small, m.capitals[small])
	}
	l.others = slices.DeleteFunc(slices.Compact(l.others), func(other string) bool { return other == "" || other == l.written })
	return l, len(l.others) > 0 || len(plain) == 0, nil
}

// addressesWithCapitals returns the ids that are e-mail addresses with capital letters, by their lower-case form, and at most
// maxJoinValues. A caller who may not read ids gets none.
func (m *memberRows) addressesWithCapitals(ctx context.Context) (map[string]string, error) {
	id := &ast.Name{Parts: []ast.Ident{{Name: "id"}}}
	where := &ast.Binary{
		Op: ast.OpAnd,
		X:  &ast.Binary{Op: ast.OpContains, X: id, Y: &ast.Literal{Kind: ast.LitText, Text: "@"}},
		Y:  &ast.Binary{Op: ast.OpNe, X: id, Y: &ast.Call{Fn: ast.Ident{Name: "lower"}, Args: []ast.Expr{id}}},
	}
	q, err := bind.Rows(bind.ContactsTable, where, m.sch, bind.Options{Clock: m.clock, Tables: m.node.Tables(m.sch)})
	found, size := map[string]string{}, 0
	if err != nil || m.policy(m.sch).Permit(q) != nil {
		return found, err
	}
	var mu sync.Mutex
	// The callback returns no change, so this only scans.
	_, err = m.rewriteRows(ctx, m.op.store, q, m.sch, func(rec arrow.Record) (*change.Upsert, error) {
		var ids change.Strings
		err := writeback.ReadIDs(&ids, rec)
		mu.Lock()
		defer mu.Unlock()
		for i := 0; i < ids.Len() && len(found) < maxJoinValues && size < maxJoinBytes; i++ {
			id := string(ids.At(i))
			small := strings.ToLower(id)
			// Of several spellings the greatest wins, so the result does not depend on the order of the shards.
			found[small] = max(found[small], id)
			size += 2 * len(id)
		}
		return nil, err
	})
	return found, err
}

// addAmbiguous adds the contacts that some ids stand for, and returns how many of the ids match no contact.
func (m *memberRows) addAmbiguous(ctx context.Context, all []ambiguousID) (unknown uint64, err error) {
	var written, meant change.Strings
	for _, l := range all {
		written.AppendString(l.written)
	}
	// First try all ids as they are written, in one write. Usually that finds them all.
	missing, err := m.write(ctx, &written)
	if err != nil || missing == 0 {
		return 0, err
	}
	for _, l := range all {
		tries := l.others
		// The write says only how many were missing. Unless all were, each id must be looked up as it is written.
		if missing < uint64(len(all)) {
			tries = append([]string{l.written}, tries...)
		}
		id, err := m.firstContact(ctx, tries, len(l.others) > 0)
		switch {
		case err != nil:
			return 0, err
		case id == l.written:
		case id != "":
			meant.AppendString(id)
		case l.bad.Reason != "":
			return 0, badRowError(l.bad)
		default:
			m.rejected++
		}
	}
	return m.add(ctx, &meant)
}

// firstContact returns the first of some ids that a contact has, or "". With orLast it returns the last one without a look-up.
func (m *memberRows) firstContact(ctx context.Context, ids []string, orLast bool) (string, error) {
	for i, id := range ids {
		if orLast && i == len(ids)-1 {
			return id, nil
		}
		if _, ok, err := m.node.Contact(ctx, m.sch, id, m.clock, 1); ok || err != nil {
			return id, err
		}
	}
	return "", nil
}

// add makes contacts members, and returns how many of the ids no contact has. It keeps a few of those as examples.
func (m *memberRows) add(ctx context.Context, ids *change.Strings) (unknown uint64, err error) {
	unknown, err = m.write(ctx, ids)
	if err == nil && unknown > 0 {
		unknown, err = m.followMerges(ctx, ids, unknown)
	}
	if err == nil && unknown > 0 && len(m.examples) < maxExamples {
		var more []string
		more, err = m.examplesOf(ctx, ids, maxExamples-len(m.examples))
		m.examples = append(m.examples, more...)
	}
	return unknown, err
}

// followMerges replaces the ids that were merged away, of a list with so many unknown ones, and adds their merge targets. It returns how
// many are still unknown.
func (m *memberRows) followMerges(ctx context.Context, ids *change.Strings, unknown uint64) (uint64, error) {
	written := identity.ListOf(ids)
	current, err := identity.Of(m.node, m.sch).Current(ctx, written)
	if err != nil || slices.Equal(current, written) {
		return unknown, err
	}
	*ids = change.Strings{}
	for _, id := range current {
		ids.AppendString(id)
	}
	return m.write(ctx, ids)
}

func (m *memberRows) write(ctx context.Context, ids *change.Strings) (unknown uint64, err error) {
	if ids.Len() == 0 {
		return 0, nil
	}
	part := &change.Upsert{Existing: true, IDs: *ids, Cols: []change.Column{node.MemberColumn(m.seg.Attr, ids.Len(), change.OpFill, m.clock)}}
	done, err := m.op.store.Write(ctx, m.sch, &change.Change{Parts: []change.Part{part}}, node.Batch{})
	return done.Missing, err
}
