package policy

import (
	"reflect"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Mask is what one version of a schema hides without the role personal: the PERSONAL attributes, and the segments and named values
// that use them, also through others. A nil Mask hides nothing.
type Mask struct {
	sch      *schema.Schema
	attrs    map[schema.AttrID]bool
	props    []schema.PropID // of the attributes' histories
	segments map[schema.SegmentID]bool
}

// MaskOf returns the mask of a schema, nil if it has no PERSONAL attribute.
func MaskOf(sch *schema.Schema) *Mask {
	m := &Mask{sch: sch, attrs: map[schema.AttrID]bool{}}
	for _, a := range sch.Attrs {
		if a.Personal {
			m.attrs[a.ID] = true
		}
	}
	if len(m.attrs) == 0 {
		return nil
	}
	m.props = sch.PersonalProperties()
	m.segments = sch.PersonalDefinitions()
	return m
}

// Attribute says whether an attribute is hidden.
func (m *Mask) Attribute(id schema.AttrID) bool { return m != nil && m.attrs[id] }

// InTable says whether an attribute of schema.ContactsTable is hidden, or a property of another table.
func (m *Mask) InTable(table schema.EventID, id uint32) bool {
	if table == schema.ContactsTable {
		return m.Attribute(schema.AttrID(id))
	}
	return m.Property(schema.PropID(id))
}

// Segment says whether the condition and the members of a segment are hidden, or a named value with that id.
func (m *Mask) Segment(id schema.SegmentID) bool { return m != nil && m.segments[id] }

// CheckAttribute refuses the name of a hidden attribute.
func (m *Mask) CheckAttribute(name string, at diag.Span) error {
	if m == nil {
		return nil
	}
	a, _ := m.sch.Attr(name)
	v, computed := m.sch.Value(name)
	hidden := a.Personal || computed && m.Segment(v.ID)
	if !hidden {
		return nil
	}
	return diag.New(diag.Forbidden, at, "%s is PERSONAL, and using it needs the role personal", phrase.Name(name)).
		WithHint("leave it out, or ask an administrator for the role")
}

func (m *Mask) checkAttributeID(id schema.AttrID) error {
	if !m.Attribute(id) {
		return nil
	}
	a, _ := m.sch.AttrByID(id)
	return m.CheckAttribute(a.Name, diag.Span{})
}

// CheckSegment refuses a hidden segment.
func (m *Mask) CheckSegment(id schema.SegmentID, at diag.Span) error {
	if !m.Segment(id) {
		return nil
	}
	seg, _ := m.sch.Definition(id)
	if seg.IsChannel() {
		return diag.New(diag.Forbidden, at, "the channel %s depends on a PERSONAL attribute, so this needs the role personal", phrase.Name(seg.Name)).
			WithHint("ask an administrator for the role")
	}
	if seg.Value {
		return m.CheckAttribute(seg.Name, at)
	}
	return diag.New(diag.Forbidden, at, "the segment %s depends on a PERSONAL attribute, so this needs the role personal", phrase.Name(seg.Name)).
		WithHint("somebody who has the role can share its members with CREATE STATIC SEGMENT … AS IN SEGMENT …")
}

// CheckDefinition refuses a new segment whose condition uses what is hidden.
func (m *Mask) CheckDefinition(seg *schema.Segment) error {
	c := checker{Mask: m}
	for _, id := range seg.Attrs {
		c.note(m.checkAttributeID(id))
	}
	for _, id := range seg.Props {
		c.note(m.checkPropertyID(id))
	}
	for _, id := range seg.Uses {
		c.note(m.CheckSegment(id, diag.Span{}))
	}
	return c.err
}

// CheckTrigger refuses a trigger that sends what is hidden.
func (m *Mask) CheckTrigger(t *catalog.TriggerDefinition) error {
	c := checker{m, m.CheckSegment(t.Segment, diag.Span{})}
	// The time at which a transition is sent reveals the contact's zone.
	if zone := t.Rules().Zone; zone != "" {
		c.note(m.CheckAttribute(zone, diag.Span{}))
	}
	if own := t.Rules().Cap.Attribute; own != "" {
		c.note(m.CheckAttribute(own, diag.Span{}))
	}
	for _, name := range t.Fields {
		c.note(m.CheckAttribute(name, diag.Span{}))
	}
	for _, name := range append(t.Rules().ChannelsOfSteps(), t.Rules().Channel) {
		c.channel(ast.Ident{Name: name})
	}
	c.selectList(t.Select)
	for _, condition := range t.StepConditions {
		c.selectList(condition)
	}
	if t.Campaign != nil {
		c.selectList(t.Campaign.Needs)
	}
	// Whether and when an event is sent reveals what the condition and the delay read.
	if t.OnEvent != nil {
		c.selectList(t.OnEvent.Needs)
		c.note(m.CheckHistory(t.OnEvent.Event))
	}
	return c.err
}

// CheckCampaign refuses a campaign whose definition reads what is hidden.
func (m *Mask) CheckCampaign(d *catalog.CampaignDefinition) error {
	c := checker{Mask: m}
	c.selectList(d.Needs)
	return c.err
}

// selectList checks what the stored expressions of a trigger name. l may be nil.
func (c *checker) selectList(l *catalog.SelectList) {
	if l == nil || c.Mask == nil {
		return
	}
	for _, name := range l.Attrs {
		c.named(ast.KindAttribute, ast.Ident{Name: name})
	}
	for _, property := range l.Props {
		c.note(c.CheckHistory(property[0]))
	}
	for _, name := range l.Channels {
		c.channel(ast.Ident{Name: name})
	}
	for _, name := range l.Segments {
		c.named(ast.KindSegment, ast.Ident{Name: name})
	}
}

// CheckWatched refuses a WATCH that sends what is hidden. The WATCH may have been bound under an older schema.
func (m *Mask) CheckWatched(w *bind.Watched) error {
	c := checker{Mask: m}
	for _, seg := range w.Segments {
		c.note(m.CheckSegment(seg.ID, diag.Span{}))
	}
	// A select list is bound anew for each batch, and Permit checks its plan.
	if w.Items != nil {
		return c.err
	}
	for _, a := range w.Fields {
		// Both are checked: an attribute keeps its id when it is renamed, and its name when it gets another type.
		c.note(m.checkAttributeID(a.ID))
		c.note(m.CheckAttribute(a.Name, diag.Span{}))
	}
	return c.err
}

// CheckStatement refuses a statement that names a hidden segment, or a hidden attribute where no plan will show it. It comes before
// binding, whose errors quote stored conditions.
func (m *Mask) CheckStatement(stmt ast.Stmt) error {
	if m == nil {
		return nil
	}
	if explain, ok := stmt.(*ast.Explain); ok {
		stmt = explain.Stmt
	}
	c := checker{Mask: m}
	c.statement(stmt)
	if len(m.segments) > 0 {
		for _, x := range ast.Expressions(stmt) {
			ast.Walk(x, c.expression)
		}
		c.viewsOf(stmt)
	}
	return c.err
}

// checker runs several checks against a mask, and keeps the first refusal.
type checker struct {
	*Mask
	err error
}

func (c *checker) note(err error) {
	if c.err == nil {
		c.err = err
	}
}

// statement checks the names that a statement has outside of its expressions.
func (c *checker) statement(stmt ast.Stmt) {
	c.segmentFields(stmt)
	switch s := stmt.(type) {
	case *ast.Watch:
		c.attributes(s.Fields...)
	case *ast.CreateTrigger:
		c.named(ast.KindSegment, s.Segment)
		if s.Guards != nil && s.Guards.Zone != nil {
			c.attributes(*s.Guards.Zone)
		}
		if s.Guards != nil && s.Guards.Cap != nil && s.Guards.Cap.Attribute != nil {
			c.attributes(*s.Guards.Cap.Attribute)
		}
		if s.Event == nil { // else a field may be a property with the name of an attribute. CheckTrigger knows which
			c.attributes(s.Fields...)
		}
	case *ast.AlterTrigger:
		c.statement(s.On.Trigger())
		c.statement(s.Set.Trigger())
		c.statement(s.Add.Trigger())
	case *ast.CreateChannel:
		c.changedChannel(s.Name)
	case *ast.AlterChannel:
		c.changedChannel(s.Name)
	case *ast.DropChannel:
		c.changedChannel(s.Name)
	case *ast.ShowRefusals:
		c.channel(s.Channel)
	case *ast.Report:
		if s.Waterfall != nil {
			c.named(ast.KindWaterfall, *s.Waterfall)
		}
	case *ast.ShowHistory:
		c.named(ast.KindSegment, s.Segment)
	case *ast.CreateSegment:
		c.replaced(s.Name)
	case *ast.CreateWaterfall:
		c.replaced(s.Name)
	case *ast.CreateValue:
		if old, ok := c.sch.Value(s.Name.Name); ok {
			c.note(c.CheckSegment(old.ID, s.Name.At))
			c.users(s.Name, func(g *schema.Segment) bool { return slices.Contains(g.Uses, old.ID) })
		}
	case *ast.Drop:
		c.named(s.Kind, s.Name)
	case *ast.Rename:
		c.named(s.Kind, s.Name)
	case *ast.AlterOptions:
		c.named(s.Kind, s.Name)
	case *ast.ShowVersions:
		c.named(s.Kind, s.Name)
	case *ast.DropVersions:
		c.named(s.Kind, s.Name)
	case *ast.AlterAttribute:
		c.named(ast.KindAttribute, s.Name)
		a, _ := c.sch.Attr(s.Name.Name)
		c.users(s.Name, func(g *schema.Segment) bool { return slices.Contains(g.Attrs, a.ID) })
	case *ast.AlterEvent:
		if ev, ok := c.sch.Event(s.Name.Name); ok && s.Retype != nil {
			p, _ := ev.Prop(s.Retype.Name.Name)
			c.users(s.Retype.Name, func(g *schema.Segment) bool { return slices.Contains(g.Props, p.ID) })
		}
	case *ast.Upsert:
		c.increments(s.Set)
	case *ast.Update:
		c.increments(s.Set)
	}
}

// segmentFields checks the segments that a statement names in fields of its own. It goes by the fields' types, so that a new
// statement cannot be forgotten here.
func (c *checker) segmentFields(stmt ast.Stmt) {
	fields := reflect.Indirect(reflect.ValueOf(stmt))
	if !fields.IsValid() {
		return
	}
	for i := range fields.NumField() {
		if field := fields.Field(i); field.CanInterface() {
			switch names := field.Addr().Interface().(type) {
			case *ast.SegmentName:
				c.references(*names)
			case *[]ast.SegmentName:
				c.references(*names...)
			}
		}
	}
}

// expression checks the segments that an expression refers to. Its attributes are checked in the plan.
func (c *checker) expression(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.InSegment:
		c.references(x.Names...)
	case *ast.Reachable:
		c.channel(x.Channel)
	case *ast.Transition:
		c.references(x.Segment)
	case *ast.Call:
		if w, ok := x.Waterfall(); ok {
			c.named(ast.KindWaterfall, w)
		}
	case *ast.GroupSets:
		c.references(x.Segments...)
		if x.Waterfall != nil {
			c.named(ast.KindWaterfall, *x.Waterfall)
		}
	}
	return c.err == nil
}

func (c *checker) named(kind ast.ObjectKind, n ast.Ident) {
	switch kind {
	case ast.KindAttribute:
		c.note(c.CheckAttribute(n.Name, n.At))
	case ast.KindSegment, ast.KindWaterfall:
		if seg, ok := c.sch.Segment(n.Name); ok {
			c.note(c.CheckSegment(seg.ID, n.At))
		}
	}
}

func (c *checker) references(names ...ast.SegmentName) {
	for _, n := range names {
		c.named(ast.KindSegment, n.Name)
	}
}

func (c *checker) attributes(names ...ast.Name) {
	for _, n := range names {
		c.note(c.CheckAttribute(ast.Dotted(n.Parts), n.Span()))
	}
}

// replaced refuses to replace a hidden segment, or one that a hidden segment uses.
func (c *checker) replaced(n ast.Ident) {
	if old, ok := c.sch.Segment(n.Name); ok {
		c.users(n, func(g *schema.Segment) bool { return g == old || slices.Contains(g.Uses, old.ID) })
	}
}

// users refuses a change to something that a hidden segment uses. The segment's condition would be bound again, and quoted in the error if
// it no longer fits.
func (c *checker) users(changed ast.Ident, uses func(*schema.Segment) bool) {
	// A named value hands a change on to those that use it.
	values := map[schema.SegmentID]bool{}
	changedValue := func(id schema.SegmentID) bool { return values[id] }
	for grown := true; grown; {
		grown = false
		for g := range c.sch.Definitions() {
			if values[g.ID] || !uses(g) && !slices.ContainsFunc(g.Uses, changedValue) {
				continue
			}
			c.note(c.CheckSegment(g.ID, changed.At))
			if g.Value {
				values[g.ID] = true
				grown = true
			}
		}
	}
}

// increments refuses x = x + n on a hidden attribute. Storage computes that without a plan, and whether it overflows reveals the value.
func (c *checker) increments(set []ast.Assign) {
	for _, a := range set {
		if sum, ok := ast.Bare(a.X).(*ast.Binary); ok {
			if n, ok := ast.Bare(sum.X).(*ast.Name); ok {
				c.attributes(*n)
				if strings.HasSuffix(ast.Dotted(n.Parts), "."+ast.Dotted(a.Name.Parts)) { // behind the table or its alias
					c.attributes(a.Name)
				}
			}
		}
	}
}
