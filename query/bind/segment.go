package bind

import (
	"errors"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/internal/unnest"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// Limits on inlining segments. Each reference is bound separately, under its own clock, so a few segments that each use
// another twice could expand to millions of conditions.
const (
	maxReferenced = schema.MaxStatementBytes // bytes of conditions
	referenceCost = 64                       // what a reference costs beside its bytes
)

// references tracks the stored definitions that are being inlined.
type references struct {
	path   []definition // from the statement's own reference inwards
	bytes  int          // of the conditions bound so far
	inner  int          // 1 if the text being bound will itself be referenced
	trees  map[treeKey]ast.Expr
	failed bool // the error already names its segment
}

// definition identifies a stored text: a segment, a named value, a channel's consent, or a part of a waterfall.
type definition struct {
	seg  *schema.Segment
	part int // or wholeSegment
}

// wholeSegment is the part of a definition that is not a waterfall.
const wholeSegment = -1

type treeKey struct {
	id   schema.SegmentID
	part int
}

func (s definition) text() string {
	if s.part == wholeSegment {
		return s.seg.Text
	}
	return s.seg.Parts[s.part].Text
}

// name returns the definition's name, quoted as in a statement.
func (s definition) name() string {
	if s.part == wholeSegment {
		return phrase.Name(s.seg.Name)
	}
	return phrase.Name(s.seg.Name) + "." + phrase.Name(s.seg.Parts[s.part].Name)
}

// inSegment binds IN SEGMENT and IN ANY SEGMENT. In a statement over events they apply to the event's contact.
func (b *binder) inSegment(x *ast.InSegment) (plan.Expr, error) {
	if b.scope.Kind == names.OfFile || b.scope.Kind == names.OfConstant {
		return nil, diag.New(diag.Invalid, x.At, "a contact's segments cannot be asked for here")
	}
	var terms []plan.Expr
	for _, n := range x.Names {
		e, err := b.oneSegment(x, n)
		if err != nil {
			return nil, err
		}
		terms = append(terms, e)
	}
	e := terms[0]
	if len(terms) > 1 {
		e = &plan.Or{Terms: terms}
	}
	if b.scope.group != nil {
		return nil, b.notGroupedError(x, e.Type())
	}
	return e, nil
}

func (b *binder) oneSegment(x *ast.InSegment, n ast.SegmentName) (plan.Expr, error) {
	of, err := b.segmentNamed(n)
	if err != nil {
		return nil, err
	}
	selectorsBefore := b.selectors
	e, err := b.reference(x, n, of)
	if err == nil && b.selectors > selectorsBefore && b.scope.Kind == names.OfEvent && !b.scope.Table {
		return nil, diag.New(diag.Invalid, spanOf(n), "inside […] a condition is about one event, and the segment %s asks for others", of.name()).
			WithHint("put IN SEGMENT %s outside the brackets and join it with AND", of.name())
	}
	return e, err
}

// reference binds one segment reference, according to the kind of segment and any AS OF or FOR.
func (b *binder) reference(x *ast.InSegment, n ast.SegmentName, of definition) (plan.Expr, error) {
	var err error
	clock := b.clock
	if x.AsOf != nil {
		clock, err = b.asOf(x.AsOf)
		if err != nil {
			return nil, err
		}
		outer, outerPast := b.rels.asOf, b.past
		b.rels.asOf += " AS OF " + print.Expr(x.AsOf)
		defer func() { b.rels.asOf, b.past = outer, outerPast }()
		if isStored := len(b.refs.path) > 0 || b.scope.Needs != nil; !isStored {
			b.past = b.pastAt(clock)
		}
	}
	switch {
	case of.seg.Static():
		return b.member(of.seg, x.For)
	case x.For != nil && of.seg.Live():
		return b.stayed(x, of)
	case x.For != nil:
		return nil, notLiveError(x.For.At, of, "who fitted its condition then is IN SEGMENT "+of.name()+" AS OF now() - "+x.For.Text)
	case of.seg.Live() && b.past.isSet && clock == b.past.at:
		return b.liveInPast(x, n, of)
	case of.part == wholeSegment:
		return b.inlineSegment(of, n.Name.At, clock)
	}
	return b.partOf(of, spanOf(n), clock)
}

// member binds membership of a static segment: its current members regardless of the clock, or with FOR those added long
// enough ago.
func (b *binder) member(seg *schema.Segment, since *ast.Literal) (plan.Expr, error) {
	if since == nil {
		return &plan.Member{Attr: seg.Attr}, nil
	}
	d, err := typing.Positive(since)
	if err != nil {
		return nil, err
	}
	ms, _ := b.time().Ago(d)
	if ms == 0 {
		ms = -1 // 0 would mean no limit
	}
	return &plan.Member{Attr: seg.Attr, Until: ms}, nil
}

// inlineSegment binds a stored condition at a clock, in the base's zone. Unknown counts as false.
func (b *binder) inlineSegment(of definition, at diag.Span, clock int64) (plan.Expr, error) {
	if b.shardsZone != nil {
		e, err := inZone(b, b.baseZone, at, func() (plan.Expr, error) { return b.bindDefinition(of, at, clock) })
		if err != nil {
			return nil, b.wrapSegmentError(of, at, err)
		}
		return &plan.IsTrue{X: e}, nil
	}
	outerZone := b.zone
	selectors := b.selectors
	b.zone = b.baseZone
	e, err := b.bindDefinition(of, at, clock)
	b.zone = outerZone
	if err != nil {
		return nil, b.wrapSegmentError(of, at, err)
	}
	if outerZone.Name() != b.baseZone.Name() {
		if err := b.noteZoneOf(of, at, e, b.selectors > selectors); err != nil {
			return nil, err
		}
	}
	return &plan.IsTrue{X: e}, nil
}

// bindDefinition binds a stored condition, with its definition on the reference path.
func (b *binder) bindDefinition(of definition, at diag.Span, clock int64) (e plan.Expr, err error) {
	if err := b.enterSegment(of, at); err != nil {
		return nil, err
	}
	outer := b.clock
	b.clock = clock
	sc := b.contactScope()
	sc.Needs = nil // these dependencies are recorded with the segment
	err = b.withScope(sc, func() error {
		x, err := b.tree(of)
		if err == nil {
			e, err = b.condition(x)
		}
		return err
	})
	b.clock = outer
	b.refs.path = b.refs.path[:len(b.refs.path)-1]
	return e, err
}

// enterSegment pushes a definition on the reference path. It rejects cycles and excessive expansion.
func (b *binder) enterSegment(of definition, at diag.Span) error {
	r := &b.refs
	i := slices.IndexFunc(r.path, func(s definition) bool { return s.seg == of.seg })
	if i >= 0 {
		r.failed = true
		return cycleError(at, append(r.path[i:len(r.path):len(r.path)], of))
	}
	r.bytes += len(of.text()) + referenceCost
	if len(r.path)+r.inner >= schema.MaxNesting || r.bytes > maxReferenced {
		r.failed = true
		if of.seg.Value {
			return diag.New(diag.Limit, at, "the named values and segments that this refers to are too many: they are at most %d deep and %d bytes long together", schema.MaxNesting, maxReferenced).
				WithHint("store one of them: UPDATE contacts SET other_name = %s WHERE TRUE", of.name())
		}
		return diag.New(diag.Limit, at, "the segments that this refers to are too many: they are at most %d deep and %d bytes long together", schema.MaxNesting, maxReferenced).
			WithHint("make a static segment of one of them: CREATE STATIC SEGMENT … AS IN SEGMENT %s", of.name())
	}
	r.path = append(r.path, of)
	return nil
}

// cycleError returns the error for segments that refer to each other.
func cycleError(at diag.Span, path []definition) *diag.Error {
	names := make([]string, len(path))
	for i, s := range path {
		names[i] = s.name()
	}
	return diag.New(diag.Invalid, at, "segments refer to each other in a circle: %s", phrase.Short(strings.Join(names, " → "))).
		WithHint("write one of them without the other")
}

// tree returns the parsed form of a stored condition.
func (b *binder) tree(of definition) (ast.Expr, error) {
	key := treeKey{of.seg.ID, of.part}
	if x, ok := b.refs.trees[key]; ok {
		return x, nil
	}
	x, err := parse.Condition(of.text())
	if err != nil {
		return nil, err
	}
	x = unnest.LookupsIn(x, b.sch)
	if b.refs.trees == nil {
		b.refs.trees = map[treeKey]ast.Expr{}
	}
	b.refs.trees[key] = x
	return x, nil
}

// wrapSegmentError moves an error inside a stored condition to the place of the reference, and names the segment.
func (b *binder) wrapSegmentError(of definition, at diag.Span, err error) error {
	d, ok := errors.AsType[*diag.Error](err)
	if !ok {
		return err
	}
	out := *d
	out.Span = at
	out.Text = ""
	if b.refs.failed {
		return &out
	}
	b.refs.failed = true
	if of.seg.IsChannel() {
		out.Msg = "the consent of the channel " + of.name() + " is not valid any more: " + d.Msg
		out.Hint = phrase.JoinHints(d.Hint, "change it with ALTER CHANNEL "+of.name()+" CONSENT (…)")
		return &out
	}
	word := "SEGMENT "
	if of.part != wholeSegment {
		word = "WATERFALL "
	}
	out.Msg = "the condition of the segment " + of.name() + " is not valid any more: " + d.Msg
	out.Hint = phrase.JoinHints(d.Hint, "write it anew with CREATE OR REPLACE "+word+phrase.Name(of.seg.Name)+" AS …")
	return &out
}

// reserve lowers the limits by the cost of one reference, so that every stored segment can also be used.
func (r *references) reserve() {
	r.inner = 1
	r.bytes = schema.MaxSegmentText + schema.MaxSets*referenceCost
}

// Stored binds a condition that will be stored, and returns its dependencies. It cannot have parameters.
func Stored(x ast.Expr, sch *schema.Schema, opt Options) (*names.Needs, error) {
	opt.Params, opt.Zone = nil, nil
	opt.Dialect = ast.Muster
	needs := &names.Needs{}
	b, err := newBinder(sch, opt, names.Scope{Needs: needs})
	if err != nil {
		return nil, err
	}
	b.refs.reserve()
	e, err := b.condition(x)
	if err == nil {
		err = checkPlanSize(plan.Size(e, maxNodes), x.Span())
	}
	needs.Sort()
	return needs, err
}
