package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// segmentNamed resolves the name of a segment, or of a part of a waterfall.
func (b *binder) segmentNamed(n ast.SegmentName) (definition, error) {
	seg, err := b.scope.Segment(n.Name)
	if err != nil {
		return definition{}, err
	}
	switch {
	case n.Part == nil && seg.Waterfall():
		return definition{}, diag.New(diag.Invalid, n.Name.At, "%s is a waterfall, of which each part is a segment", phrase.Name(seg.Name)).
			WithHint("write %s.%s; the parts are %s", phrase.Name(seg.Name), phrase.Name(seg.Parts[0].Name), phrase.List(partNames(seg)))
	case n.Part == nil:
		return definition{seg, wholeSegment}, nil
	case !seg.Waterfall():
		return definition{}, diag.New(diag.Invalid, spanOf(n), "%s is a segment, which has no parts", phrase.Name(seg.Name)).
			WithHint("write IN SEGMENT %s; only waterfalls have parts", phrase.Name(seg.Name))
	}
	for i, p := range seg.Parts {
		if p.Name == n.Part.Name {
			return definition{seg, i}, nil
		}
	}
	e := phrase.Unknown(n.Part.At, "part", n.Part.Name, partNames(seg))
	e.Msg += " of the waterfall " + phrase.Name(seg.Name)
	if e.Hint == "" {
		e = e.WithHint("its parts are %s", phrase.List(partNames(seg)))
	}
	return definition{}, e
}

func partNames(seg *schema.Segment) []string {
	out := make([]string, len(seg.Parts))
	for i, p := range seg.Parts {
		out[i] = p.Name
	}
	return out
}

// partOf binds a part of a waterfall: its condition is true, and no earlier part's is.
func (b *binder) partOf(of definition, at diag.Span, clock int64) (plan.Expr, error) {
	var terms []plan.Expr
	for i := 0; i < of.part; i++ {
		e, err := b.inlineSegment(definition{of.seg, i}, at, clock)
		if err != nil {
			return nil, err
		}
		terms = append(terms, &plan.Not{X: e})
	}
	own, err := b.ownCondition(of, at, clock)
	if err != nil || len(terms) == 0 {
		return own, err
	}
	if own != nil {
		terms = append([]plan.Expr{own}, terms...)
	}
	if len(terms) == 1 {
		return &plan.IsTrue{X: terms[0]}, nil
	}
	return &plan.IsTrue{X: &plan.And{Terms: terms}}, nil
}

// ownCondition binds only the part's own condition. It returns nil for the final catch-all part.
func (b *binder) ownCondition(of definition, at diag.Span, clock int64) (plan.Expr, error) {
	if of.text() == "" {
		return nil, nil
	}
	return b.inlineSegment(of, at, clock)
}

// parts binds the conditions of a waterfall, each by itself.
func (b *binder) parts(seg *schema.Segment, at diag.Span) ([]plan.Expr, error) {
	out := make([]plan.Expr, len(seg.Parts))
	for i := range seg.Parts {
		e, err := b.ownCondition(definition{seg, i}, at, b.clock)
		if err != nil {
			return nil, err
		}
		out[i] = e
		if e == nil {
			out[i] = plan.IntConst(schema.KindBool, 1)
		}
	}
	return out, nil
}

// spanOf returns the source span of a segment or part name.
func spanOf(n ast.SegmentName) diag.Span {
	if n.Part == nil {
		return n.Name.At
	}
	return n.Name.At.To(n.Part.At)
}

// setName is the name of a segment or a part as it is shown: rfm.champion.
func setName(n ast.SegmentName) string {
	if n.Part == nil {
		return n.Name.Name
	}
	return n.Name.Name + "." + n.Part.Name
}

// segmentText is the name of a segment or a part as it is written.
func segmentText(n ast.SegmentName) string {
	if n.Part == nil {
		return phrase.Name(n.Name.Name)
	}
	return phrase.Name(n.Name.Name) + "." + phrase.Name(n.Part.Name)
}

// StoredParts is like Stored for the parts of a waterfall, and returns their combined dependencies.
func StoredParts(parts []ast.WaterfallPart, sch *schema.Schema, opt Options) (*names.Needs, error) {
	opt.Params, opt.Zone = nil, nil
	needs := &names.Needs{}
	b, err := newBinder(sch, opt, names.Scope{Needs: needs})
	if err != nil {
		return nil, err
	}
	b.refs.reserve()
	size := 0
	for _, p := range parts {
		if p.Where == nil {
			continue
		}
		e, err := b.condition(p.Where)
		if err != nil {
			return nil, err
		}
		size += plan.Size(e, maxNodes)
		if err := checkPlanSize(size, p.Where.Span()); err != nil {
			return nil, err
		}
	}
	needs.Sort()
	return needs, nil
}

// Valid returns an error if a segment's stored conditions no longer bind. It is the error that the condition would get if it
// were written now.
func Valid(seg *schema.Segment, sch *schema.Schema, opt Options) error {
	if seg.Static() {
		return nil
	}
	opt.Params = nil
	b, err := newBinder(sch, opt, names.Scope{})
	if err != nil {
		return err
	}
	if seg.IsChannel() {
		return validChannel(seg, sch, opt)
	}
	if seg.ForGuards {
		_, err = GuardValue(seg.Name, sch, opt)
		return err
	}
	if seg.Value {
		_, err = b.inlineValue(seg, diag.Span{})
		return err
	}
	if !seg.Waterfall() {
		_, err = b.bindDefinition(definition{seg, wholeSegment}, diag.Span{}, b.clock)
		return err
	}
	for i, p := range seg.Parts {
		if p.Text == "" {
			continue
		}
		if _, err := b.bindDefinition(definition{seg, i}, diag.Span{}, b.clock); err != nil {
			return err
		}
	}
	return nil
}
