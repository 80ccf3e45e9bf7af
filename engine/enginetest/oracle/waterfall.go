package oracle

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// partOf asks whether a contact is in a part of a waterfall: its condition is true and no earlier one is.
func (c *compiler) partOf(seg *schema.Segment, name ast.SegmentName, at func(int64) int64) (func(*env) bool, error) {
	if !seg.Waterfall() {
		return nil, diag.New(diag.Invalid, name.Part.At, "segment %q has no parts", seg.Name)
	}
	k := slices.IndexFunc(seg.Parts, func(p schema.Part) bool { return p.Name == name.Part.Name })
	if k < 0 {
		return nil, diag.New(diag.Name, name.Part.At, "waterfall %q has no part %q", seg.Name, name.Part.Name)
	}
	all, err := c.parts(seg.Parts[:k+1], at)
	return func(en *env) bool {
		for i := range k {
			if all[i](en) {
				return false
			}
		}
		return all[k](en)
	}, err
}

// parts compiles the conditions of parts of a waterfall; the rest is true of everybody.
func (c *compiler) parts(parts []schema.Part, at func(int64) int64) ([]func(*env) bool, error) {
	var out []func(*env) bool
	for _, p := range parts {
		is := func(*env) bool { return true }
		if p.Text != "" {
			var err error
			if is, err = c.definition(p.Name, p.Text, at); err != nil {
				return nil, err
			}
		}
		out = append(out, is)
	}
	return out, nil
}

func (c *compiler) isWaterfall(name string) bool {
	seg, ok := c.s().Segment(name)
	return ok && seg.Waterfall()
}

// meansWaterfall says whether a name alone stands for a waterfall.
func (c *compiler) meansWaterfall(name string, sc scope) bool {
	return !sc.event && !c.s().Readable(name) && c.isWaterfall(name)
}

// waterfallValue is the name of the first part that a contact is in, or null.
func (c *compiler) waterfallValue(name string, at diag.Span, sc scope) (node, error) {
	sc.event = false // it is asked of the event's contact
	set, err := c.sets(&ast.GroupSets{Waterfall: &ast.Ident{Name: name}, At: at}, sc)
	return node{t: typ{kind: kText}, at: at, ev: func(en *env) val {
		if in := set.of(en); len(in) > 0 {
			return text(set.names[in[0].r.Num().Int64()-1])
		}
		return null
	}}, err
}

// sets is a compiled term GROUP BY SEGMENT or WATERFALL: what each is called, and which hold a row.
type sets struct {
	names []string
	is    []func(*env) bool
	first bool // only the first that holds
	alias []string
}

func (c *compiler) sets(g *ast.GroupSets, row scope) (*sets, error) {
	if err := asksContact(row, g.At); err != nil {
		return nil, err
	}
	now := func(clock int64) int64 { return clock }
	if g.Waterfall != nil {
		seg, ok := c.s().Segment(g.Waterfall.Name)
		if !ok || !seg.Waterfall() {
			return nil, diag.New(diag.Name, g.At, "there is no waterfall %q", g.Waterfall.Name)
		}
		out := &sets{first: true, alias: aliasOr(g, "segment", seg.Name)}
		for _, p := range seg.Parts {
			out.names = append(out.names, p.Name)
		}
		var err error
		out.is, err = c.parts(seg.Parts, now)
		return out, err
	}
	out := &sets{alias: aliasOr(g, "segment")}
	for _, name := range g.Segments {
		is, err := c.oneSegment(name, &ast.InSegment{Names: []ast.SegmentName{name}, At: g.At})
		if err != nil {
			return nil, err
		}
		shown := nameOf(name)
		if slices.Contains(out.names, shown) {
			return nil, diag.New(diag.Invalid, g.At, "segment %s stands there twice", shown)
		}
		out.names, out.is = append(out.names, shown), append(out.is, is)
	}
	return out, nil
}

// aliasOr returns the words that stand for the name of a group: the one after AS, else the usual ones.
func aliasOr(g *ast.GroupSets, usual ...string) []string {
	if g.Alias != nil {
		return []string{g.Alias.Name}
	}
	return usual
}

func nameOf(n ast.SegmentName) string {
	if n.Part == nil {
		return n.Name.Name
	}
	return n.Name.Name + "." + n.Part.Name
}

// of returns the numbers, from 1 on, of the sets that hold a row.
func (s *sets) of(en *env) []val {
	var out []val
	for i, is := range s.is {
		if is(en) {
			out = append(out, integer(int64(i+1)))
			if s.first {
				break
			}
		}
	}
	return out
}

// shownAs is the name of a group's set, where an expression names it.
func (t term) shownAs(e ast.Expr, k int) (node, bool) {
	name, ok := e.(*ast.Name)
	if t.sets == nil || !ok || len(name.Parts) != 1 || !slices.Contains(t.sets.alias, name.Parts[0].Name) {
		return node{}, false
	}
	return node{t: typ{kind: kText}, ev: func(en *env) val { return text(t.sets.names[en.keys[k].r.Num().Int64()-1]) }}, true
}

// spread makes of one row as many as there are combinations of its values of the terms: one, unless a term is sets.
func (g *grouping) spread(en *env) []*env {
	out := []*env{en}
	for _, t := range g.terms {
		var next []*env
		for _, row := range out {
			values := []val{null}
			if t.sets != nil {
				values = t.sets.of(row)
			} else if unnested(t.x) != nil {
				values = nil
				for _, s := range t.ev(row).set {
					values = append(values, text(s))
				}
			} else {
				values[0] = t.ev(row)
			}
			for _, v := range values {
				one := *row
				one.keys = append(slices.Clone(row.keys), v)
				next = append(next, &one)
			}
			en.err = cmp.Or(en.err, row.err)
		}
		out = next
	}
	return out
}

// empty are the groups that are there without rows: those of sets that are the only term.
func (g *grouping) empty(db *DB, clock int64) []*env {
	if len(g.terms) != 1 || g.terms[0].sets == nil {
		return nil
	}
	var out []*env
	for i := range g.terms[0].sets.is {
		out = append(out, &env{db: db, clock: clock, keys: []val{integer(int64(i + 1))}})
	}
	return out
}

// overlap counts the contacts in exactly which of some segments.
func (c *compiler) overlap(s *ast.Overlap, clock int64) (Answer, error) {
	if _, err := c.asOf(s.AsOf, clock); err != nil {
		return Answer{}, err
	}
	if len(s.Names) < 2 || len(s.Names) > schema.MaxOverlap {
		return Answer{}, diag.New(diag.Invalid, diag.Span{}, "OVERLAP takes 2 to %d segments", schema.MaxOverlap)
	}
	set, err := c.sets(&ast.GroupSets{Segments: s.Names}, scope{})
	if err != nil {
		return Answer{}, err
	}
	a := Answer{Columns: append(slices.Clone(set.names), "contacts")}
	found := map[string]int{} // by a letter for each segment
	for _, en := range c.contacts().rows(c.clock) {
		if key := set.letters(en); slices.Contains([]byte(key), 't') {
			found[key]++
		}
		if en.err != nil {
			return a, en.err
		}
	}
	a.Rows = overlapRows(found)
	return a, nil
}

func (s *sets) letters(en *env) string {
	var key []byte
	for _, is := range s.is {
		letter := byte('u')
		if is(en) {
			letter = 't' // before u, as true goes before false
		}
		key = append(key, letter)
	}
	return string(key)
}

// overlapRows are the combinations, the largest first, ties in the order of the columns.
func overlapRows(found map[string]int) [][]Cell {
	var keys []string
	for key := range found {
		keys = append(keys, key)
	}
	slices.SortFunc(keys, func(a, b string) int { return cmp.Or(found[b]-found[a], cmp.Compare(a, b)) })
	var out [][]Cell
	for _, key := range keys {
		var row []Cell
		for _, letter := range []byte(key) {
			row = append(row, cell(typ{kind: kBool}, boolean(letter == 't')))
		}
		out = append(out, append(row, cell(typ{kind: kInt}, integer(int64(found[key])))))
	}
	return out
}
