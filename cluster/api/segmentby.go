package api

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The values by which rows name contacts are kept until all have come.
const (
	maxNamed      = 5_000_000
	maxNamedBytes = 256 << 20
)

// byAttribute finds contacts by the values that one of their attributes has.
type byAttribute struct {
	attr  schema.Attribute
	at    map[string]int
	lines []uint32 // rows with the value, by its number
	texts []string // as the first of them had it
	found []atomic.Bool
	bytes int
}

// findBy returns nil for id, by which contacts are found as they come.
func findBy(sch *schema.Schema, name string) (*byAttribute, error) {
	if name == "" || name == "id" {
		return nil, nil
	}
	attr, err := write.FoundBy(sch, &ast.Name{Parts: []ast.Ident{{Name: name}}})
	if err != nil {
		return nil, err
	}
	return &byAttribute{attr: attr, at: map[string]int{}}, nil
}

// add takes in the value of a row and says whether it has one.
func (f *byAttribute) add(text string) (bool, error) {
	key := finder.Folded(text)
	if f.attr.Type.Kind == schema.KindInt { // no INT is written as 17850.0
		plain, _, _ := tabular.PlainID([]byte(key))
		key = string(plain)
	}
	if key == "" {
		return false, nil
	}
	n, ok := f.at[key]
	if !ok {
		f.bytes += len(key)
		if len(f.texts) == maxNamed || f.bytes > maxNamedBytes {
			return true, diag.New(diag.Limit, diag.Span{}, "the rows have more than %d different values, or they take more than %d MiB", maxNamed, maxNamedBytes>>20).
				WithHint("send the ids of the contacts, of which there may be any number")
		}
		n = len(f.texts)
		key = strings.Clone(key)
		f.at[key], f.texts, f.lines = n, append(f.texts, strings.Clone(text)), append(f.lines, 0)
	}
	f.lines[n]++
	return true, nil
}

// fill adds the contacts that have one of the values: all of them, where several have the same.
func (f *byAttribute) fill(ctx context.Context, b *building) (node.Written, error) {
	f.found = make([]atomic.Bool, len(f.texts))
	name := &ast.Name{Parts: []ast.Ident{{Name: f.attr.Name}}}
	q, err := bind.Rows(bind.ContactsTable, &ast.IsNull{X: name, Not: true}, b.sch, bind.Options{Clock: b.clock, Tables: b.node.Tables(b.sch)})
	if err != nil {
		return node.Written{}, err
	}
	q.Items = append(q.Items, plan.Item{Name: f.attr.Name, X: names.Attr(f.attr)})
	q.Visible = len(q.Items)
	return b.rewriteRows(ctx, b.op.store, q, b.sch, func(rec arrow.Record) (*change.Upsert, error) { return f.part(b, rec) })
}

// part adds those of a batch of contacts that are named.
func (f *byAttribute) part(b *building, rec arrow.Record) (*change.Upsert, error) {
	var ids change.Strings
	if err := appendIDs(&ids, rec); err != nil {
		return nil, err
	}
	part := &change.Upsert{Existing: true}
	for i := range int(rec.NumRows()) {
		v, err := answer.ValueAt(rec.Column(1), i, f.attr.Type)
		if err != nil {
			return nil, err
		}
		if f.has(v) {
			part.IDs.Append(ids.At(i))
		}
	}
	if part.IDs.Len() == 0 {
		return nil, nil
	}
	part.Cols = []change.Column{node.MemberColumn(b.seg.Attr, part.IDs.Len(), change.OpFill, b.clock)}
	return part, nil
}

// has says whether a contact's value, or one of a SET, is named.
func (f *byAttribute) has(v schema.Value) (any bool) {
	finder.Keys(v, func(key string) {
		if n, ok := f.at[key]; ok {
			f.found[n].Store(true)
			any = true
		}
	})
	return any
}

// missing returns how many rows found nobody, and the first values of them.
func (f *byAttribute) missing() (rows uint64, first []string) {
	for n := range f.texts {
		if f.found[n].Load() {
			continue
		}
		rows += uint64(f.lines[n])
		if len(first) < maxExamples {
			first = append(first, f.texts[n])
		}
	}
	return rows, first
}

// maxExamples is how many of the rows that found nobody are told.
const maxExamples = 3

// examplesOf returns those of a batch's ids that no contact has, up to a number.
func (b *building) examplesOf(ctx context.Context, ids *change.Strings, most int) (out []string, err error) {
	for i := 0; i < ids.Len() && len(out) < most; i++ {
		id := string(ids.At(i))
		_, ok, err := b.node.Contact(ctx, b.sch, id, b.clock, 1)
		if err != nil {
			return out, fmt.Errorf("look for the contact %q: %w", id, err)
		}
		if !ok {
			out = append(out, id)
		}
	}
	return out, nil
}
