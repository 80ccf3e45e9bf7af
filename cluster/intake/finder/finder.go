// Package finder looks up contacts by an attribute instead of by id.
//
// # Steps
//
//  1. Values are normalised with [Folded].
//  2. A small request queries the shards. A large one builds an in-memory index of the attribute once, if it fits (index.go).
//  3. On request, unknown addresses get their former holders (former.go), and ids for new contacts (create.go).
//  4. For a load, the catalog saves the result before the block is sent (load.go).
//  5. A repeated event goes back to the former holder that has it (owners.go).
//
// # Invariants
//
//   - A value that several contacts share resolves to none of them.
//   - A resent block resolves to the same contacts as before, except for those that no longer exist.
//
// The package writes no rows of the base and knows nothing of roles: every plan must pass the caller's Permit.
package finder

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

const blanks = " \t\r\n\u00a0\u200b\ufeff"

// Folded normalises a value for comparison. It trims blanks, and converts an e-mail address to lower case.
func Folded(text string) string {
	text = strings.Trim(text, blanks)
	if strings.Contains(text, "@") {
		text = strings.ToLower(text)
	}
	return text
}

// Keys calls f with each folded lookup key of v. A SET has one per element.
func Keys(v schema.Value, f func(key string)) {
	switch v.Kind {
	case schema.KindInt:
		f(strconv.FormatInt(v.I, 10))
	case schema.KindText:
		f(Folded(v.S))
	case schema.KindSet:
		for _, text := range v.Set {
			f(Folded(text))
		}
	}
}

// Permit authorises a plan and applies the caller's limits to it.
type Permit func(*plan.Query, *schema.Schema) error

// Question asks for the contacts of a block of rows.
type Question struct {
	Base   string
	By     string   // the attribute
	Values []string // of each row; an empty one names nobody
	More   bool     // further blocks are likely to follow
	Permit Permit
	// Kept makes the shards maintain an index on a TEXT attribute, for callers that use it frequently.
	Kept bool
	// Former asks who has had each unknown address.
	Former bool
	// Creates assigns a new contact id to each unknown address.
	Creates bool
	// DryRun says that no contact will be created, so no address is claimed.
	DryRun bool
}

// Finder finds the contacts of the blocks of one file or request. It is used by one goroutine at a time.
type Finder struct {
	node     *node.Node
	index    *index // a snapshot of all contacts; may be nil
	tooLarge bool   // the index did not fit in memory
}

// New returns a finder. The caller must close it.
func New(n *node.Node) *Finder { return &Finder{node: n} }

// Close gives back the finder's memory.
func (f *Finder) Close() {
	if f.index != nil {
		f.index.release()
		f.index = nil
	}
}

// search is a question with its names bound.
type search struct {
	Question
	sch  *schema.Schema
	attr schema.Attribute
	all  *plan.Query // id and value of every contact that has one
}

func (f *Finder) bind(q Question) (s search, err error) {
	s.Question = q
	s.sch, err = f.node.Schema(q.Base)
	if err != nil {
		return s, err
	}
	s.attr, err = write.FoundBy(s.sch, &ast.Name{Parts: []ast.Ident{{Name: q.By}}})
	if err != nil {
		return s, err
	}
	s.all, err = bind.Rows(bind.ContactsTable, nil, s.sch, bind.Options{Clock: f.node.Clock(s.sch)})
	if err != nil {
		return s, err
	}
	s.all.Where = &plan.Not{X: &plan.IsNull{X: names.Attr(s.attr)}}
	s.all.Items = append(s.all.Items, plan.Item{Name: s.attr.Name, X: names.Attr(s.attr)})
	s.all.Visible = len(s.all.Items)
	return s, q.Permit(s.all, s.sch)
}

// Check returns the error with which Find would refuse a question, whatever its values.
func (f *Finder) Check(q Question) error {
	_, err := f.bind(q)
	return err
}

// Find returns the match for each value. A small request queries the shards. For a large one, Find indexes the attribute of all
// contacts once and probes that snapshot. If the index does not fit in memory, it queries the shards for each block.
func (f *Finder) Find(ctx context.Context, q Question) ([]ingest.Match, error) {
	s, err := f.bind(q)
	if err != nil {
		return nil, err
	}
	if s.attr.ID == schema.AttrIDOf {
		return f.byID(ctx, &s)
	}
	found, err := f.byValue(ctx, &s)
	if err == nil && q.Former {
		err = f.addFormerHolders(ctx, &s, found)
	}
	if err != nil || !q.Creates {
		return found, err
	}
	return found, f.nameNewContacts(ctx, &s, found)
}

func (f *Finder) byValue(ctx context.Context, s *search) (_ []ingest.Match, err error) {
	q := &s.Question
	if f.index != nil && (f.index.base != s.sch.Base || f.index.attr != s.attr.ID) {
		f.Close()
	}
	if f.index == nil && q.More && !q.Kept && !f.tooLarge {
		f.index, err = f.readIndex(ctx, s)
		f.tooLarge = errors.Is(err, errNoRoom)
		if err != nil && !f.tooLarge {
			return nil, err
		}
	}
	if f.index == nil {
		return f.queryShards(ctx, s, q.Values)
	}
	found := make([]ingest.Match, len(q.Values))
	for i, value := range q.Values {
		found[i] = f.index.find(Folded(value))
	}
	return found, f.refreshStale(ctx, s, found)
}

// byID finds the contacts whose ids the values are.
func (f *Finder) byID(ctx context.Context, s *search) ([]ingest.Match, error) {
	known, err := f.node.Known(ctx, s.sch, s.Values)
	found := make([]ingest.Match, len(s.Values))
	for i, id := range s.Values {
		if known[i] {
			found[i].ID = id
		}
	}
	return found, err
}

// refreshStale repeats the lookup for contacts that were deleted or merged since the index was built. Writing an event would resurrect
// them.
func (f *Finder) refreshStale(ctx context.Context, s *search, found []ingest.Match) error {
	var rows []int
	var ids []string
	for i, m := range found {
		if m.ID != "" {
			rows = append(rows, i)
			ids = append(ids, m.ID)
		}
	}
	known, err := f.node.Known(ctx, s.sch, ids)
	if err != nil {
		return err
	}
	var gone []int
	var values []string
	for k, i := range rows {
		if !known[k] {
			gone = append(gone, i)
			values = append(values, s.Values[i])
		}
	}
	now, err := f.queryShards(ctx, s, values)
	for k := range now {
		found[gone[k]] = now[k]
	}
	return err
}

// queryShards looks up values on the shards.
func (f *Finder) queryShards(ctx context.Context, s *search, values []string) ([]ingest.Match, error) {
	byKey := make(map[string]*ingest.Match, len(values))
	for _, value := range values {
		if key := Folded(value); key != "" {
			byKey[key] = &ingest.Match{}
		}
	}
	found := make([]ingest.Match, len(values))
	if len(byKey) == 0 {
		return found, nil
	}
	err := f.eachHolder(ctx, s, slices.Collect(maps.Keys(byKey)), func(key, id string) { add(byKey[key], id) })
	for i, value := range values {
		if m := byKey[Folded(value)]; m != nil {
			found[i] = *m
		}
	}
	return found, err
}

// EachHolder calls visit for each contact that has one of some folded values in an attribute, of which the shards keep an index from
// then on. It is for the server itself, and asks nobody's permission.
func (f *Finder) EachHolder(ctx context.Context, base, attribute string, keys []string, visit func(key, id string)) error {
	s, err := f.bind(Question{Base: base, By: attribute, Kept: true, Permit: func(*plan.Query, *schema.Schema) error { return nil }})
	if err != nil {
		return err
	}
	return f.eachHolder(ctx, &s, keys, func(key, id string) { visit(key, strings.Clone(id)) })
}

// eachHolder is EachHolder for a search. The id is valid during the call.
func (f *Finder) eachHolder(ctx context.Context, s *search, keys []string, visit func(key, id string)) error {
	sought := make(map[string]bool, len(keys))
	for _, key := range keys {
		sought[key] = true
	}
	// The shards may return a superset, so each candidate is rechecked.
	candidate := func(id string, v schema.Value) error {
		Keys(v, func(key string) {
			if sought[key] {
				visit(key, id)
			}
		})
		return nil
	}
	if s.Kept && s.attr.Type.Kind == schema.KindText {
		holders, complete, err := f.node.Holders(ctx, s.sch, s.attr.ID, keys)
		if err != nil {
			return err
		}
		if complete {
			for _, h := range holders {
				_ = candidate(h.ID, schema.Value{Kind: schema.KindText, S: h.Value}) // it never fails
			}
			return nil
		}
	}
	q := *s.all
	if narrow := pushdownFilter(s.attr, keys); narrow != nil {
		q.Where = narrow
	}
	return f.each(ctx, s, &q, candidate)
}

// add notes that a contact has a value. Two values of its SET may fold into one.
func add(m *ingest.Match, id string) {
	switch {
	case m.Several, m.ID == id:
	case m.ID == "":
		m.ID = strings.Clone(id)
	default:
		*m = ingest.Match{Several: true}
	}
}

// pushdownFilter returns a lossy pushdown predicate that holds for every contact with one of keys. It returns nil for a SET, because no
// SQL function folds its elements.
func pushdownFilter(attr schema.Attribute, keys []string) plan.Expr {
	in := &plan.In{X: names.Attr(attr)}
	switch text := plan.Of(schema.KindText); attr.Type.Kind {
	case schema.KindText:
		trimmed := &plan.Call{Fn: plan.FnTrim, Args: []plan.Expr{in.X, plan.TextConst(blanks)}, T: text}
		in.X = &plan.Call{Fn: plan.FnLower, Args: []plan.Expr{trimmed}, T: text}
		for _, key := range keys {
			in.Values = append(in.Values, schema.Value{Kind: schema.KindText, S: strings.ToLower(key)})
		}
	case schema.KindInt:
		for _, key := range keys {
			n, _ := strconv.ParseInt(key, 10, 64) // a non-number probes for 0, and the recheck discards the hits
			in.Values = append(in.Values, schema.Value{Kind: schema.KindInt, I: n})
		}
	default:
		return nil
	}
	return in
}

// each calls visit with the id and the value of each contact that a plan answers. Both are valid during the call.
func (f *Finder) each(ctx context.Context, s *search, q *plan.Query, visit func(id string, v schema.Value) error) error {
	return f.node.Select(ctx, q, s.sch, func(rec arrow.Record) error {
		ids, ok := rec.Column(0).(*array.String)
		if !ok {
			return fmt.Errorf("the ids of contacts came as %s", rec.Column(0).DataType())
		}
		for i := range ids.Len() {
			v, err := answer.ValueAt(rec.Column(1), i, s.attr.Type)
			if err == nil {
				err = visit(ids.Value(i), v)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}
