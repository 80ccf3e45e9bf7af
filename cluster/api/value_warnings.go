package api

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lint"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// This file warns of two mistakes that only the stored values can reveal: country = 'de' matches nothing where all rows have 'DE', and
// numbers in a TEXT column are ordered as texts. It reads only dictionaries, never rows.

// The bounds of these checks.
const (
	maxSuggested  = 20_000 // texts among which the one that was meant is looked for
	sampledTexts  = 32     // of a column that is ordered
	maxUnknown    = 5      // warnings of one statement
	maxValueBytes = 64     // of a text that is suggested
)

// foundNothing says whether a result may be empty: no rows, a COUNT of 0, or the single row of aggregates without GROUP BY.
func (x *execution) foundNothing() bool {
	switch stmt := x.flat(x.tree).(type) {
	case *ast.Count:
		return x.zero
	case *ast.Select:
		return x.status.rowsAnswered.Load() == 0 || len(stmt.Group) == 0 && x.status.rowsAnswered.Load() == 1
	}
	return false
}

// warnOfUnknownValues warns of the texts in a condition that no row has. It is called when the result is empty.
func (x *execution) warnOfUnknownValues(ctx context.Context) {
	sch, err := x.schema()
	if err != nil {
		return
	}
	before := len(x.warnings)
	defer func() { x.sendWarnings(x.warnings[before:]) }()
	for _, e := range x.equals {
		// The warning and its suggestion reveal stored values.
		if !x.mayLookAt(&e.Column, sch) {
			continue
		}
		values := e.Values
		for _, p := range e.Params {
			if v := x.req.Params[p]; v.Kind == schema.KindText {
				values = append(slices.Clip(values), v.S)
			} else if len(v.Set) <= maxUnknown {
				values = append(slices.Clip(values), v.Set...)
			}
		}
		for _, v := range values {
			if len(x.warnings) >= maxUnknown {
				return
			}
			if w, ok := x.unknownValue(ctx, &e, v, sch); ok {
				x.warnings = append(slices.Clip(x.warnings), w)
			}
		}
	}
}

// mayLookAt says whether the caller may learn which values a column has.
func (x *execution) mayLookAt(c *lint.Column, sch *schema.Schema) bool {
	p := x.policy(sch)
	if c.Lookup != nil {
		return p.PermitTable(c.Lookup) == nil
	}
	return p.Roles.Has(auth.Read) && !p.Mask.Attribute(c.Attr) && !p.Mask.Property(c.Prop)
}

// eachTexts asks the dictionaries of a column. A SET of a look-up has none.
func (x *execution) eachTexts(ctx context.Context, sch *schema.Schema, c *lint.Column, q node.TextsQuestion, use func(node.Texts) bool) error {
	if c.Lookup == nil {
		q.Event, q.Attr, q.Prop = c.Event, c.Attr, c.Prop
		return x.node.EachTexts(ctx, sch, q, use)
	}
	found := node.Texts{Whole: true}
	for text := range x.node.Tables(sch).Table(c.Lookup.ID).Columnar().Texts(c.LookupColumn) {
		found.Len++
		found.Has = found.Has || text == q.Text
		if len(found.Sample) < q.Sample {
			found.Sample = append(found.Sample, text)
		}
	}
	use(found)
	return nil
}

// unknownValue returns the warning for a value that no contact or event has. Its hint has the nearest value that exists.
func (x *execution) unknownValue(ctx context.Context, e *lint.Equal, value string, sch *schema.Schema) (w diag.Warning, ok bool) {
	if e.Lookup == nil && node.MayHaveText(x.node, sch, node.TextsQuestion{Event: e.Event, Attr: e.Attr, Prop: e.Prop, Text: value}) {
		return w, false
	}
	known := false
	whole := true
	texts := 0
	err := x.eachTexts(ctx, sch, &e.Column, node.TextsQuestion{Text: value}, func(t node.Texts) bool {
		known = known || t.Has
		whole = whole && t.Whole
		texts += t.Len
		return !known
	})
	// The value is certainly absent only if the dictionaries of all shards hold all their texts.
	if err != nil || known || !whole || texts == 0 {
		return w, false
	}
	w = diag.Warning{Span: e.At, Msg: fmt.Sprintf("no %s has %s %s", e.Of, phrase.Name(e.Name), phrase.Text(value))}
	if e.Event != 0 {
		w.Msg = fmt.Sprintf("no event %s has %s %s", phrase.Name(e.Of), phrase.Name(e.Name), phrase.Text(value))
	}
	// Values of a PERSONAL attribute are never suggested, and a large dictionary is not worth the search.
	if e.Personal || slices.Contains(sch.PersonalProperties(), e.Prop) || texts > maxSuggested*sch.Options.Spread || len(value) > maxValueBytes {
		return w, true
	}
	if near, ok := x.nearest(ctx, e, value, sch); ok {
		w.Hint = fmt.Sprintf("did you mean %s?", phrase.Text(near))
	}
	return w, true
}

// nearest returns the stored text that is most likely meant: one that differs only in case or in blanks around it, else the one with the
// smallest edit distance.
func (x *execution) nearest(ctx context.Context, e *lint.Equal, value string, sch *schema.Schema) (string, bool) {
	all := map[string]bool{}
	err := x.eachTexts(ctx, sch, &e.Column, node.TextsQuestion{Sample: maxSuggested}, func(t node.Texts) bool {
		for _, s := range t.Sample {
			if len(s) <= maxValueBytes && !all[s] {
				all[strings.Clone(s)] = true
			}
		}
		return true
	})
	if err != nil {
		return "", false
	}
	texts := make([]string, 0, len(all))
	same := ""
	for s := range all {
		if strings.EqualFold(strings.TrimSpace(s), strings.TrimSpace(value)) && (same == "" || s < same) {
			same = s
		}
		texts = append(texts, s)
	}
	if same != "" {
		return same, true
	}
	// Sorting makes the suggestion independent of the order of the map.
	slices.Sort(texts)
	return diag.Suggest(value, texts)
}

// warnOfNumbersAsTexts warns of TEXT columns that hold numbers and are ordered or compared: '9' comes after '30'.
func (x *execution) warnOfNumbersAsTexts(ctx context.Context, ordered []lint.Ordered) {
	sch, err := x.schema()
	if err != nil {
		return
	}
	for _, o := range ordered {
		if !x.mayLookAt(&o.Column, sch) {
			continue
		}
		numbers := 0
		others := 0
		shortest := maxValueBytes
		longest := 0
		err := x.eachTexts(ctx, sch, &o.Column, node.TextsQuestion{Sample: sampledTexts}, func(t node.Texts) bool {
			for _, s := range t.Sample {
				if whole, _, _ := strings.Cut(strings.TrimSpace(s), "."); typing.IsNumber(whole) {
					numbers++
					shortest = min(shortest, len(whole))
					longest = max(longest, len(whole))
				} else if s != "" {
					others++
				}
			}
			return others == 0
		})
		// Numbers with the same count of digits sort correctly as texts.
		if err != nil || numbers == 0 || others > 0 || shortest == longest {
			continue
		}
		name := phrase.Name(o.Name)
		x.warnings = append(slices.Clip(x.warnings), diag.Warning{Span: o.At,
			Msg:  name + " holds numbers as texts, which are ordered by their first letters: '9' comes after '30'",
			Hint: fmt.Sprintf("write TRY_CAST(%s AS DECIMAL(2)) in its place", o.Written)})
	}
}
