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

// What a statement asks of texts is checked against the texts that there are: country = 'de' answers 0 where all write
// 'DE', and texts that hold numbers are ordered as texts. Only dictionaries are read, never rows.

// The bounds of what is looked at.
const (
	maxSuggested  = 20_000 // texts among which the one that was meant is looked for
	sampledTexts  = 32     // of a column that is ordered
	maxUnknown    = 5      // values that one statement is told of
	maxValueBytes = 64     // of a text that is suggested
)

// nothing says whether the statement found nothing: no rows, a COUNT of 0, or one row of totals, which may be one over
// nothing.
func (x *execution) nothing() bool {
	switch stmt := x.tree.stmt.(type) {
	case *ast.Count:
		return x.zero
	case *ast.Select:
		return x.query.rows.Load() == 0 || len(stmt.Group) == 0 && x.query.rows.Load() == 1
	}
	return false
}

// unknown adds warnings of the values that nobody has, for a statement whose answer is nothing.
func (x *execution) unknown(ctx context.Context) {
	sch, err := x.schema()
	if err != nil {
		return
	}
	before := len(x.warnings)
	defer func() { x.tell(x.warnings[before:]) }()
	for _, e := range x.equals {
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
	return p.Roles.Has(auth.Read) && !p.Mask.Attribute(c.Attr)
}

// unknownValue returns the warning of a value that no contact or event has, with the nearest one that there is.
func (x *execution) unknownValue(ctx context.Context, e *lint.Equal, value string, sch *schema.Schema) (w diag.Warning, ok bool) {
	known := false
	whole := true
	texts := 0
	err := x.node.EachTexts(ctx, sch, node.TextsQuestion{Event: e.Event, Attr: e.Attr, Prop: e.Prop, Text: value}, func(t node.Texts) bool {
		known = known || t.Has
		whole = whole && t.Whole
		texts = texts + t.Len
		return !known
	})
	if err != nil || known || !whole || texts == 0 {
		return w, false
	}
	w = diag.Warning{Span: e.At, Msg: fmt.Sprintf("no %s has %s %s", e.Of, phrase.Name(e.Name), phrase.Text(value))}
	if e.Event != 0 {
		w.Msg = fmt.Sprintf("no event %s has %s %s", phrase.Name(e.Of), phrase.Name(e.Name), phrase.Text(value))
	}
	if e.Personal || texts > maxSuggested*sch.Options.Spread || len(value) > maxValueBytes {
		return w, true
	}
	if near, ok := x.nearest(ctx, e, value, sch); ok {
		w.Hint = fmt.Sprintf("did you mean %s?", phrase.Text(near))
	}
	return w, true
}

// nearest returns the text that is most likely meant: the same in other letters or with blanks round it, else the one
// with the fewest typing mistakes.
func (x *execution) nearest(ctx context.Context, e *lint.Equal, value string, sch *schema.Schema) (string, bool) {
	all := map[string]bool{}
	err := x.node.EachTexts(ctx, sch, node.TextsQuestion{Event: e.Event, Attr: e.Attr, Prop: e.Prop, Sample: maxSuggested}, func(t node.Texts) bool {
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
	slices.Sort(texts)
	return diag.Suggest(value, texts)
}

// numbersAsTexts adds warnings of columns of text that hold numbers and are put in order: '9' comes after '30'.
func (x *execution) numbersAsTexts(ctx context.Context, ordered []lint.Ordered) {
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
		short := maxValueBytes
		long := 0
		err := x.node.EachTexts(ctx, sch, node.TextsQuestion{Event: o.Event, Attr: o.Attr, Prop: o.Prop, Sample: sampledTexts}, func(t node.Texts) bool {
			for _, s := range t.Sample {
				if whole, _, _ := strings.Cut(strings.TrimSpace(s), "."); typing.IsNumber(whole) {
					numbers = numbers + 1
					short = min(short, len(whole))
					long = max(long, len(whole))
				} else if s != "" {
					others++
				}
			}
			return others == 0
		})
		if err != nil || numbers == 0 || others > 0 || short == long { // of one length they are in the order of numbers
			continue
		}
		name := phrase.Name(o.Name)
		x.warnings = append(slices.Clip(x.warnings), diag.Warning{Span: o.At,
			Msg:  name + " holds numbers as texts, which are ordered by their first letters: '9' comes after '30'",
			Hint: fmt.Sprintf("write TRY_CAST(%s AS DECIMAL(2)) in its place", o.Written)})
	}
}
