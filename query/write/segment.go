package write

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/internal/oneplan"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// CreateSegment checks CREATE SEGMENT and returns the segment as the catalog is to hold it. A plain or live one keeps
// the id of the segment that it replaces. A static one is Building, with an id and a hidden attribute of its
// own, the next ones of the schema: the caller fills it with the contacts that any query finds for
// s.Where, with those of SegmentIDs or of the file, and then publishes it. A condition that needs operators is left to it to check.
func CreateSegment(s *ast.CreateSegment, sch *schema.Schema, opt bind.Options) (*schema.Segment, error) {
	old, exists := sch.Segment(s.Name.Name)
	if err := creatable(s, sch, old, exists); err != nil {
		return nil, err
	}
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, err
	}
	isStatic := s.Kind == ast.SegmentStatic
	written, err := keepWritten(s, sch, opt, isStatic && s.Refresh != nil, s.Where)
	if err != nil {
		return nil, err
	}
	opt.FollowsViews = true
	s = new(*s)
	switch {
	case !isStatic:
		if s.Where, err = bind.Inline(s.Where, sch, opt); err != nil {
			return nil, err
		}
	case s.Refresh != nil || written.uses != nil:
		s.Where = written.roots[0]
	default:
		if flat, err := bind.Flatten(s, sch, ast.Muster); err == nil {
			s = flat.(*ast.CreateSegment)
		}
	}
	out := &schema.Segment{ID: nextSegment(sch), Name: s.Name.Name, Created: opt.Clock}
	if err := describeSegment(out, old, s.Options, opt); err != nil {
		return nil, err
	}
	if s.Where != nil {
		out.Text = print.Expr(s.Where)
	}
	if len(out.Text) > schema.MaxSegmentText {
		return nil, diag.New(diag.Limit, s.Where.Span(), "the condition of a segment is at most %d bytes long, not %d", schema.MaxSegmentText, len(out.Text)).
			WithHint("keep the ids in a static segment: CREATE STATIC SEGMENT %s FROM 'ids.csv'", phrase.Name(s.Name.Name))
	}
	if isStatic {
		out.Attr, out.Building = sch.NextAttr, true
		if s.Refresh != nil {
			out.Views, out.Refreshed = written.uses, opt.Clock
			out.Refresh, err = refillOf(s.Refresh)
		}
		return out, cmp.Or(err, filled(s, sch, opt))
	}
	written.storeIn(out)
	needs, err := bind.Stored(s.Where, sch, opt)
	if err != nil {
		return nil, err
	}
	setNeeds(out, needs)
	if s.Kind == ast.SegmentLive {
		if out.Refresh, err = refreshOf(s.Refresh); err != nil {
			return nil, err
		}
		out.LiveSince = max(1, opt.Clock)
	}
	if exists && old.Live() { // it stays live, and its history goes on
		out.LiveSince = old.LiveSince
		out.Refresh = cmp.Or(out.Refresh, old.Refresh)
	}
	if exists {
		out.ID = old.ID
		return out, replaceable(s.Name, s.Where.Span(), sch, old, out, opt)
	}
	return out, nil
}

func nextSegment(sch *schema.Schema) schema.SegmentID { return max(1, sch.NextSegment) }

// setNeeds notes what the conditions of a segment name.
func setNeeds(g *schema.Segment, needs *names.Needs) {
	g.Attrs, g.Events, g.Props, g.Uses, g.Tables = needs.Attrs, needs.Events, needs.Props, needs.Uses, needs.Tables
	g.LocalTimes = needs.LocalTimes
	g.AnyKeys = needs.AnyKeys
}

// What REFRESH EVERY is without the clause, and at least; ms.
const (
	usualRefresh = 60_000
	leastRefresh = 1000
	leastRefill  = 60_000
)

func refreshOf(every *ast.Literal) (int64, error) {
	if every == nil {
		return usualRefresh, nil
	}
	d, err := typing.Positive(every)
	switch {
	case err != nil:
		return 0, err
	case d.Months != 0:
		return 0, diag.New(diag.Invalid, every.At, "REFRESH EVERY takes a fixed length of time, and months differ").WithHint("write REFRESH EVERY 30d")
	case d.MS < leastRefresh:
		return 0, diag.New(diag.Limit, every.At, "ranks and populations are renewed once a second at most").
			WithHint("write REFRESH EVERY 1s; writes and windows move contacts at once, whatever it says")
	}
	return d.MS, nil
}

// refillOf is refreshOf for a static segment, each of whose refreshes is a whole query.
func refillOf(every *ast.Literal) (int64, error) {
	if d, err := typing.Positive(every); err == nil && d.Months == 0 && d.MS < leastRefill {
		return 0, diag.New(diag.Limit, every.At, "a static segment is refreshed once a minute at most").
			WithHint("write REFRESH EVERY 1m; a LIVE segment follows each write")
	}
	return refreshOf(every)
}

// MaxContactsAsked bounds the ids of SHOW SEGMENTS OF CONTACTS.
const MaxContactsAsked = 1000

// SegmentsOf binds SHOW SEGMENTS OF. It returns each id once, in the statement's order, and REFRESH EVERY in ms, 0 without.
func SegmentsOf(s *ast.ShowSegmentsOf, opt bind.Options) (ids []string, refresh int64, err error) {
	if s.Refresh != nil {
		if refresh, err = refreshOf(s.Refresh); err != nil {
			return nil, 0, err
		}
	}
	if s.ID != nil {
		id, err := ContactID(s.ID, opt)
		return []string{id}, refresh, err
	}
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, 0, err
	}
	if ids, err = SegmentIDs(s.IDs, opt); err != nil {
		return nil, 0, err
	}
	if len(ids) > MaxContactsAsked {
		return nil, 0, diag.New(diag.Limit, s.IDs[len(s.IDs)-1].Span(), "the segments of at most %d contacts are asked at once, not of %d", MaxContactsAsked, len(ids)).
			WithHint("ask several times, or list the members of one segment: SELECT id FROM contacts WHERE IN SEGMENT …")
	}
	seen := make(map[string]bool, len(ids))
	return slices.DeleteFunc(ids, func(id string) bool {
		twice := seen[id]
		seen[id] = true
		return twice
	}), refresh, nil
}

// creatable checks what needs no look at the condition.
func creatable(s *ast.CreateSegment, sch *schema.Schema, old *schema.Segment, exists bool) error {
	if err := checkName(s.Name.At, "a segment", s.Name.Name, nil); err != nil {
		return err
	}
	if err := CheckVersion(s.Name, s.Replace, s.Options, sch); err != nil {
		return err
	}
	if exists {
		return cmp.Or(replaces(s.Name, old, s.Replace, false, kindWord(s.Kind)), keepsRecord(s, old))
	}
	return roomForSegment(s.Name, sch)
}

// keepsRecord refuses a replacement that would discard what no condition can compute again: a list of members, or a history.
func keepsRecord(s *ast.CreateSegment, old *schema.Segment) error {
	name := phrase.Name(s.Name.Name)
	switch isStatic := s.Kind == ast.SegmentStatic; {
	case old.Static() && !isStatic:
		return diag.New(diag.Conflict, s.Name.At, "%s is a static segment, and a condition in its place would discard its members", name).
			WithHint("CREATE OR REPLACE STATIC SEGMENT %[1]s AS … fills it again; to change its kind, first run DROP SEGMENT %[1]s", name)
	case old.Live() && isStatic:
		return diag.New(diag.Conflict, s.Name.At, "%s is a live segment, and a static one in its place would discard its history", name).
			WithHint("choose another name; to change its kind, first run DROP SEGMENT %s", name)
	}
	return nil
}

// replaces says whether a segment or a waterfall may take the place of the one that has its name.
func replaces(n ast.Ident, old *schema.Segment, replace, waterfall bool, kind string) error {
	name, is, word := phrase.Name(n.Name), "segment", kind+"SEGMENT"
	if waterfall {
		word = "WATERFALL"
	}
	if old.Waterfall() {
		is = "waterfall"
	}
	switch {
	case old.Waterfall() != waterfall:
		return diag.New(diag.Exists, n.At, "there is a %s %s already, and segments and waterfalls share their names", is, name).
			WithHint("choose another name, or drop that one first: DROP %s %s", strings.ToUpper(is), name)
	case !replace:
		return diag.New(diag.Exists, n.At, "there is a %s %s already", is, name).
			WithHint("write CREATE OR REPLACE %s %s … to put this one in its place", word, name)
	}
	return nil
}

func roomForSegment(n ast.Ident, sch *schema.Schema) error {
	if len(sch.Segments)+len(sch.Originals) >= schema.MaxSegments {
		return diag.New(diag.Limit, n.At, "a base has at most %d segments", schema.MaxSegments).WithHint("drop those that nobody uses; SHOW SEGMENTS lists them")
	}
	return nil
}

func kindWord(k ast.SegmentKind) string {
	if k == ast.SegmentPlain {
		return ""
	}
	return k.String() + " "
}

// filled checks what a static segment is filled with, unless that needs operators.
func filled(s *ast.CreateSegment, sch *schema.Schema, opt bind.Options) error {
	if s.Where == nil {
		_, err := SegmentIDs(s.IDs, opt)
		return err
	}
	count := &ast.Count{Where: s.Where}
	opt.Params = bind.UsedParameters(count, opt.Params)
	if _, err := bind.Query(count, sch, opt); !oneplan.IsObstacle(count, err) {
		return err
	}
	return nil
}

// SegmentIDs binds the ids of contacts that are listed, as they stand.
func SegmentIDs(xs []ast.Expr, opt bind.Options) ([]string, error) {
	if len(xs) > schema.MaxListValues {
		return nil, diag.New(diag.Limit, xs[schema.MaxListValues].Span(), "a list has at most %d values, not %d", schema.MaxListValues, len(xs)).
			WithHint("put the ids into a file: CREATE STATIC SEGMENT … FROM 'ids.csv'")
	}
	return bindTexts(xs, opt, (*binder).contactID)
}

// replaceable checks that conditions may take the place of a segment: they must not lead back to it, and those who
// refer to the segment must still be able to. at is where they stand.
func replaceable(n ast.Ident, at diag.Span, sch *schema.Schema, old, now *schema.Segment, opt bind.Options) error {
	if path := pathTo(sch, now.Uses, old.ID); path != nil {
		names := append([]string{phrase.Name(old.Name)}, path...)
		return diag.New(diag.Invalid, at, "the %s would refer to itself: %s", ownWord(old), phrase.Short(strings.Join(names, " → "))).
			WithHint("write what %s stands for instead of its name, or give this %s another name", path[0], ownWord(old))
	}
	after := sch.Clone()
	replaced, _ := after.Definition(old.ID)
	*replaced = *now
	for _, user := range allUsers(sch, old.ID) {
		err := bind.Valid(user, after, opt)
		if err == nil || bind.Valid(user, sch, opt) != nil { // what was not valid before is not made worse
			continue
		}
		return breaks(n, user, old, err)
	}
	if name := bind.BrokenTrigger(sch, func() *schema.Schema { return after }, opt); name != "" {
		return diag.New(diag.Invalid, n.At, "the fields of the trigger %s use %s, and would not be valid any more", phrase.Name(name), phrase.Name(old.Name)).
			WithHint(otherFields)
	}
	return nil
}

// breaks is the error of a segment that would no longer be what another one needs.
func breaks(n ast.Ident, user, old *schema.Segment, err error) error {
	uses := " and would not be valid any more"
	if d, ok := errors.AsType[*diag.Error](err); ok {
		uses += ": " + d.Msg
	}
	return diag.New(diag.Invalid, n.At, "the %s %s uses %s%s", ownWord(user), phrase.Name(user.Name), phrase.Name(old.Name), uses).
		WithHint("write %s anew first, or give this %s another name", phrase.Name(user.Name), ownWord(old))
}

// ownWord is segmentWord where a waterfall counts as a segment.
func ownWord(d *schema.Segment) string {
	if d.Value {
		return "named value"
	}
	if d.IsChannel() {
		return "channel"
	}
	return "segment"
}

// allUsers returns the segments that refer to one, also by way of others, in creation order.
func allUsers(sch *schema.Schema, id schema.SegmentID) []*schema.Segment {
	reach := map[schema.SegmentID]bool{id: true}
	for grown := true; grown; {
		grown = false
		for g := range sch.Definitions() {
			if !reach[g.ID] && slices.ContainsFunc(g.Uses, func(u schema.SegmentID) bool { return reach[u] }) {
				reach[g.ID], grown = true, true
			}
		}
	}
	delete(reach, id)
	return users(sch, func(g *schema.Segment) bool { return reach[g.ID] })
}

// pathTo returns the names of segments from one of those to the one with an id, which is the last; nil if
// there is no way.
func pathTo(sch *schema.Schema, from []schema.SegmentID, to schema.SegmentID) []string {
	byID := make(map[schema.SegmentID]*schema.Segment, len(sch.Segments))
	for g := range sch.Definitions() {
		byID[g.ID] = g
	}
	seen := map[schema.SegmentID]bool{}
	var search func(ids []schema.SegmentID) []string
	search = func(ids []schema.SegmentID) []string {
		for _, id := range ids {
			g := byID[id]
			if g == nil || seen[id] {
				continue
			}
			seen[id] = true
			if id == to {
				return []string{phrase.Name(g.Name)}
			}
			if rest := search(g.Uses); rest != nil {
				return append([]string{phrase.Name(g.Name)}, rest...)
			}
		}
		return nil
	}
	return search(from)
}

// SegmentMembers is ALTER SEGMENT, bound: contacts to add to a static segment or to take from it.
type SegmentMembers struct {
	Segment schema.Segment
	Add     bool
	IDs     []string
}

// AlterSegment binds ALTER SEGMENT.
func AlterSegment(s *ast.AlterSegment, sch *schema.Schema, opt bind.Options) (*SegmentMembers, error) {
	seg, err := segmentNamed(s.Name, sch)
	if err != nil {
		return nil, err
	}
	if seg.Waterfall() {
		return nil, diag.New(diag.Invalid, s.Name.At, "%s is a waterfall, so nobody can be added to it or removed from it", phrase.Name(seg.Name)).
			WithHint("change its conditions with CREATE OR REPLACE WATERFALL %s AS …", phrase.Name(seg.Name))
	}
	if !seg.Static() {
		return nil, diag.New(diag.Invalid, s.Name.At, "%s is a condition, so nobody can be added to it or removed from it", phrase.Name(seg.Name)).
			WithHint("change the condition with CREATE OR REPLACE SEGMENT %s AS …; only static segments are lists", phrase.Name(seg.Name))
	}
	if seg.Refreshes() {
		return nil, diag.New(diag.Invalid, s.Name.At, "%s is refreshed from its condition, which would undo this change", phrase.Name(seg.Name)).
			WithHint("keep such contacts in a static segment of their own, and name that in the condition")
	}
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, err
	}
	ids, err := SegmentIDs(s.IDs, opt)
	return &SegmentMembers{Segment: *seg, Add: s.Add, IDs: ids}, err
}

func segmentNamed(n ast.Ident, sch *schema.Schema) (*schema.Segment, error) {
	seg, ok := sch.Segment(n.Name)
	if !ok {
		return nil, names.UnknownSegment(sch, n)
	}
	return seg, nil
}

// SegmentOfKind finds the segment or the waterfall that a statement names. verb is what the statement has before the kind.
func SegmentOfKind(n ast.Ident, kind ast.ObjectKind, verb string, sch *schema.Schema) (*schema.Segment, error) {
	waterfall := kind == ast.KindWaterfall
	seg, err := segmentNamed(n, sch)
	switch {
	case err != nil:
		return nil, err
	case waterfall && !seg.Waterfall():
		return nil, diag.New(diag.Invalid, n.At, "%s is a segment, not a waterfall", phrase.Name(n.Name)).WithHint("write %s SEGMENT %s", verb, phrase.Name(n.Name))
	case !waterfall && seg.Waterfall():
		return nil, diag.New(diag.Invalid, n.At, "%s is a waterfall, not a segment", phrase.Name(n.Name)).WithHint("write %s WATERFALL %s", verb, phrase.Name(n.Name))
	}
	return seg, nil
}

func segmentWord(seg *schema.Segment) string {
	if seg.Waterfall() {
		return "waterfall"
	}
	return ownWord(seg)
}

// DropSegment returns the id of the segment that DROP SEGMENT or DROP WATERFALL names, unless others use it.
func DropSegment(s *ast.Drop, sch *schema.Schema) (schema.SegmentID, error) {
	seg, err := SegmentOfKind(s.Name, s.Kind, "DROP", sch)
	if err != nil {
		return 0, err
	}
	return seg.ID, unused(s.Name, segmentWord(seg), "dropped", segmentUsers(sch, seg.ID))
}

// RenameSegment returns the segment or waterfall under its new name.
func RenameSegment(s *ast.Rename, sch *schema.Schema) (*schema.Segment, error) {
	seg, err := SegmentOfKind(s.Name, s.Kind, "RENAME", sch)
	if err != nil {
		return nil, err
	}
	if other, ok := sch.Segment(s.To.Name); ok {
		return nil, diag.New(diag.Exists, s.To.At, "there is a %s %s already", segmentWord(other), phrase.Name(s.To.Name)).WithHint("choose another name, or drop that one first")
	}
	out := *seg
	out.Name = s.To.Name
	return &out, checkName(s.To.At, "a "+segmentWord(seg), s.To.Name, nil)
}

// users returns the plain segments and the named values for which needs is true.
func users(sch *schema.Schema, needs func(*schema.Segment) bool) []*schema.Segment {
	var out []*schema.Segment
	for g := range sch.Definitions() {
		if needs(g) {
			out = append(out, g)
		}
	}
	return out
}

func segmentUsers(sch *schema.Schema, id schema.SegmentID) []*schema.Segment {
	return users(sch, func(g *schema.Segment) bool { return slices.Contains(g.Uses, id) })
}

func attributeUsers(sch *schema.Schema, id schema.AttrID) []*schema.Segment {
	return users(sch, func(g *schema.Segment) bool { return slices.Contains(g.Attrs, id) })
}

// eventUsers returns the segments that name an event type, or a property that only it has.
func eventUsers(sch *schema.Schema, ev *schema.EventType) []*schema.Segment {
	return users(sch, func(g *schema.Segment) bool {
		return slices.Contains(g.Events, ev.ID) || slices.ContainsFunc(ev.Props, func(p schema.Property) bool { return slices.Contains(g.Props, p.ID) })
	})
}

func propertyUsers(sch *schema.Schema, id schema.PropID) []*schema.Segment {
	return users(sch, func(g *schema.Segment) bool { return slices.Contains(g.Props, id) })
}

// unused refuses to take away what segments use, and names them.
func unused(n ast.Ident, what, done string, by []*schema.Segment) error {
	if len(by) == 0 {
		return nil
	}
	// The message is about one kind of users: the segments, or if there are none the named values.
	var names []string
	for _, g := range by {
		if ownWord(g) == ownWord(by[0]) {
			names = append(names, g.Name)
		}
	}
	segments, them := "the "+ownWord(by[0])+" ", "it"
	if len(names) > 1 {
		segments, them = "the "+ownWord(by[0])+"s ", "them"
	}
	keyword := strings.ToUpper(segmentWord(by[0]))
	if by[0].Value {
		keyword = "ATTRIBUTE"
	}
	err := diag.New(diag.Conflict, n.At, "the %s %s cannot be %s: it is used by %s%s", what, phrase.Name(n.Name), done, segments, phrase.List(names))
	if by[0].IsChannel() {
		return err.WithHint("change the address or the consent first, with ALTER CHANNEL %s", phrase.Name(names[0]))
	}
	return err.WithHint("drop %s first, or write %[1]s without %s: CREATE OR REPLACE %s %s AS …", them, phrase.Name(n.Name), keyword, phrase.Name(names[0]))
}
