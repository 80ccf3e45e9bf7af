package api

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/internal/writeback"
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

// Limits of the values by which an upload finds its contacts. They stay in memory until the last row has come.
const (
	maxJoinValues = 5_000_000
	maxJoinBytes  = 256 << 20
)

// byAttribute finds contacts by the values of one attribute. It is a hash join: add builds the table from the uploaded rows, and fill
// probes it in one scan of the contacts.
type byAttribute struct {
	attr  schema.Attribute
	at    map[string]int // by normalised value: its index in the slices below
	lines []uint32       // how many rows have the value
	texts []string       // the value as the first of them wrote it
	found []atomic.Bool  // some contact has the value; shards are scanned in parallel
	bytes int
}

// findBy returns the finder for an attribute. It returns nil for id, which has an index and needs no scan.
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

// add records the value of a row, and says whether the row has one.
func (f *byAttribute) add(text string) (bool, error) {
	key := finder.Folded(text)
	// Spreadsheets write 17850 as 17850.0, which no INT would match.
	if f.attr.Type.Kind == schema.KindInt {
		plain, _, _ := tabular.PlainID([]byte(key))
		key = string(plain)
	}
	if key == "" {
		return false, nil
	}
	n, ok := f.at[key]
	if !ok {
		f.bytes += len(key)
		if len(f.texts) == maxJoinValues || f.bytes > maxJoinBytes {
			return true, diag.New(diag.Limit, diag.Span{}, "the rows have more than %d different values, or they take more than %d MiB", maxJoinValues, maxJoinBytes>>20).
				WithHint("send the ids of the contacts, of which there may be any number")
		}
		n = len(f.texts)
		key = strings.Clone(key)
		f.at[key] = n
		f.texts = append(f.texts, strings.Clone(text))
		f.lines = append(f.lines, 0)
	}
	f.lines[n]++
	return true, nil
}

// fill adds the contacts that have one of the values: all of them, where several have the same.
func (f *byAttribute) fill(ctx context.Context, b *segmentBuilder) (node.Written, error) {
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

// part returns the change that adds the matching contacts of one batch, or nil if none matches.
func (f *byAttribute) part(b *segmentBuilder, rec arrow.Record) (*change.Upsert, error) {
	var ids change.Strings
	if err := writeback.ReadIDs(&ids, rec); err != nil {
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

// has says whether a contact's value, or an element of its SET, is among the uploaded ones, and marks those as found.
func (f *byAttribute) has(v schema.Value) (matches bool) {
	finder.Keys(v, func(key string) {
		if n, ok := f.at[key]; ok {
			f.found[n].Store(true)
			matches = true
		}
	})
	return matches
}

// missing returns how many rows matched no contact, and the first few of their values.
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

// maxExamples is how many values that matched no contact an answer shows.
const maxExamples = 3

// examplesOf returns up to limit ids of a batch that no contact has.
func (b *segmentBuilder) examplesOf(ctx context.Context, ids *change.Strings, limit int) (out []string, err error) {
	for i := 0; i < ids.Len() && len(out) < limit; i++ {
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
