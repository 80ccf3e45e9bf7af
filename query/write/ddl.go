package write

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// The names that the system uses.
var (
	reservedAttributes = []string{"id", "created_at"}
	reservedProps      = []string{"time", "event_id", "contact"}
	reservedEvents     = []string{bind.ContactsTable}
)

// CreateBase checks CREATE BASE and returns the base's options. Whether the name is free is for the
// catalog to say.
func CreateBase(s *ast.CreateBase) (schema.BaseOptions, error) {
	opt := schema.BaseOptions{TimeZone: "UTC", Mode: schema.Open, Spread: schema.Groups}
	if err := checkName(s.Name.At, "a base", s.Name.Name, nil); err != nil {
		return opt, err
	}
	err := setBaseOptions(&opt, s.Options)
	if err == nil && opt.Frozen {
		err = diag.New(diag.Invalid, s.Name.At, "a new base cannot be frozen").WithHint("create and fill it, and then run ALTER BASE … WITH (frozen = true)")
	}
	return opt, err
}

// fixedOptions are the options that a base keeps as it was made, each with the reason.
var fixedOptions = map[string]string{
	"timezone": "the days of stored values and of live segments were counted in it",
	"schema":   "every group of the base holds it with its data",
	"spread":   "it says which group holds which contact",
}

// AlterBase returns the schema with the options of ALTER BASE; the same one if it has them already.
func AlterBase(s *ast.AlterBase, sch *schema.Schema) (*schema.Schema, error) {
	for _, o := range s.Options {
		key := strings.ToLower(o.Key.Name)
		if why, fixed := fixedOptions[key]; fixed {
			how := "create a base and copy the data into it"
			if key == "spread" {
				how = "freeze the base, back it up, and run muster admin backup restore --spread … --replace"
			}
			return nil, diag.New(diag.Invalid, o.Key.At, "the option %s of a base cannot be changed: %s", key, why).
				WithHint("ALTER BASE sets widen_to_text, changes, quota and frozen; for another %s %s", key, how)
		}
	}
	out := edit(sch)
	err := setBaseOptions(&out.Options, s.Options)
	if out.Options == sch.Options {
		out = sch
	}
	return edited(out, err)
}

func setBaseOptions(opt *schema.BaseOptions, given []ast.Option) error {
	seen := map[string]bool{}
	for _, o := range given {
		key := strings.ToLower(o.Key.Name)
		if seen[key] {
			return diag.New(diag.Invalid, o.Key.At, "%s is given twice", key)
		}
		seen[key] = true
		if err := baseOption(opt, key, o); err != nil {
			return err
		}
	}
	return nil
}

var baseOptions = []string{"timezone", "schema", "spread", "widen_to_text", "changes", "quota", "frozen"}

func baseOption(opt *schema.BaseOptions, key string, o ast.Option) error {
	switch key {
	case "timezone":
		z, err := calendar.Load(o.Value)
		if err != nil {
			return diag.New(diag.Invalid, o.At, "%v", err)
		}
		opt.TimeZone = z.Name()
		return nil
	case "schema":
		return schemaOption(opt, o)
	case "changes":
		return changesOption(opt, o)
	case "quota":
		return quotaOption(opt, o)
	case "spread":
		n := map[string]int{"1": 1, "4": 4, "16": 16}[o.Value]
		if !schema.ValidSpread(n) {
			return diag.New(diag.Invalid, o.At, "a base is spread over 1, 4 or 16 groups, not %s", phrase.Short(o.Value))
		}
		opt.Spread = n
		return nil
	case "widen_to_text":
		opt.KeepKinds = strings.EqualFold(o.Value, "false")
		return checkBoolOption(key, o)
	case "frozen":
		opt.Frozen = strings.EqualFold(o.Value, "true")
		return checkBoolOption(key, o)
	}
	e := phrase.Unknown(o.Key.At, "option", o.Key.Name, baseOptions)
	if e.Hint == "" {
		e = e.WithHint("the options are timezone, schema, spread, widen_to_text, changes, quota and frozen")
	}
	return e
}

func checkBoolOption(key string, o ast.Option) error {
	if !strings.EqualFold(o.Value, "true") && !strings.EqualFold(o.Value, "false") {
		return diag.New(diag.Invalid, o.At, "%s is true or false, not %s", key, phrase.Text(o.Value))
	}
	return nil
}

// changesOption sets for how long changes are kept. Who runs the statement sets the rest of schema.Changes.
func changesOption(opt *schema.BaseOptions, o ast.Option) error {
	const shortest, longest = time.Minute, 90 * 24 * time.Hour
	if strings.EqualFold(o.Value, "none") {
		opt.Changes.Keep = 0
		return nil
	}
	d, err := calendar.ParseDuration(o.Value)
	if err != nil || d.Months != 0 || d.MS < shortest.Milliseconds() || d.MS > longest.Milliseconds() {
		return diag.New(diag.Invalid, o.At, "changes are kept for 1m to 90d, not for %s", phrase.Short(o.Value)).
			WithHint("write changes = 3d, or changes = none to record none")
	}
	opt.Changes.Keep = time.Duration(d.MS) * time.Millisecond
	return nil
}

// maxQuota is a PiB.
const maxQuota = 1 << 50

func quotaOption(opt *schema.BaseOptions, o ast.Option) error {
	if strings.EqualFold(o.Value, "none") {
		opt.Quota = 0
		return nil
	}
	suffix := strings.TrimLeft(o.Value, "0123456789")
	unit := map[string]int64{"MB": 1 << 20, "MiB": 1 << 20, "GB": 1 << 30, "GiB": 1 << 30}[suffix]
	n, err := strconv.ParseInt(strings.TrimSuffix(o.Value, suffix), 10, 64)
	if err != nil || unit == 0 || n == 0 || n > maxQuota/unit {
		return diag.New(diag.Invalid, o.At, "quota takes a size such as 500MB or 2GB, not %s", phrase.Text(o.Value)).WithHint("quota = none sets no limit")
	}
	opt.Quota = n * unit
	return nil
}

func schemaOption(opt *schema.BaseOptions, o ast.Option) error {
	switch strings.ToLower(o.Value) {
	case "open":
		opt.Mode = schema.Open
	case "strict":
		opt.Mode = schema.Strict
	default:
		e := diag.New(diag.Invalid, o.At, "a schema is open or strict, not %s", phrase.Text(o.Value))
		if near, ok := diag.Suggest(o.Value, []string{"open", "strict"}); ok {
			return e.WithHint("did you mean %s?", near)
		}
		return e
	}
	return nil
}

// edit returns a copy of the schema to be changed, one version on.
func edit(sch *schema.Schema) *schema.Schema {
	c := sch.Clone()
	c.Version++
	return c
}

// edited returns the schema, or the error alone.
func edited(s *schema.Schema, err error) (*schema.Schema, error) {
	if err != nil {
		return nil, err
	}
	return s, nil
}

// AddAttributes returns the schema with attributes that a write needs (UpsertPlan.NewAttrs and the like):
// those that exist already, because another write was first, are left as they are.
func AddAttributes(sch *schema.Schema, attrs []schema.Attribute) (*schema.Schema, error) {
	out := edit(sch)
	for _, a := range attrs {
		if _, ok := out.Attr(a.Name); ok {
			continue
		}
		if err := inferAttribute(out, a); err != nil {
			return nil, err
		}
	}
	return unlessSame(sch, out), nil
}

// inferAttribute adds an attribute that a write has brought.
func inferAttribute(s *schema.Schema, a schema.Attribute) error {
	if err := notRenamed(s, schema.ContactsOwner, a.Name); err != nil {
		return err
	}
	a.Inferred = !a.Personal
	return addAttribute(s, diag.Span{}, a)
}

// AddEvent returns the schema with an event type, and the properties that it lacks (TrackPlan.NewProps).
func AddEvent(sch *schema.Schema, name string, props []schema.Property) (*schema.Schema, error) {
	out := edit(sch)
	ev, ok := out.Event(name)
	if !ok {
		err := notRenamed(sch, "", name)
		if err != nil {
			return nil, err
		}
		if ev, err = addEvent(out, ast.Ident{Name: name}, "an event"); err != nil {
			return nil, err
		}
	}
	return edited(out, addMissing(out, ev, props))
}

// addMissing adds the properties that a type lacks.
func addMissing(s *schema.Schema, ev *schema.EventType, props []schema.Property) error {
	for _, p := range props {
		if _, ok := ev.Prop(p.Name); ok {
			continue
		}
		if err := notRenamed(s, ev.Name, p.Name); err != nil {
			return err
		}
		if err := addProp(s, ev, ast.Ident{Name: p.Name}, p.Type); err != nil {
			return err
		}
		ev.Props[len(ev.Props)-1].Inferred = true
	}
	return nil
}

// unlessSame returns the old schema if nothing was added.
func unlessSame(old, edited *schema.Schema) *schema.Schema {
	if len(old.Attrs) == len(edited.Attrs) {
		return old
	}
	return edited
}

// CreateAttribute returns the schema with the attribute, as yet without a history.
func CreateAttribute(s *ast.CreateAttribute, sch *schema.Schema) (*schema.Schema, error) {
	t, err := typing.TypeOf(s.Type)
	if err != nil {
		return nil, err
	}
	if a, ok := sch.Attr(s.Name.Name); ok && a.ID >= schema.FirstAttrID {
		return nil, exists(s.Name, "attribute", a.Type)
	}
	if _, ok := sch.Value(s.Name.Name); ok {
		return nil, valueExists(s.Name)
	}
	a := schema.Attribute{Name: s.Name.Name, Type: t, Personal: s.Personal}
	if err := describeAttribute(&a, s.Options); err != nil {
		return nil, err
	}
	out := edit(sch)
	return edited(out, addAttribute(out, s.Name.At, a))
}

func exists(n ast.Ident, what string, t schema.Type) *diag.Error {
	e := diag.New(diag.Exists, n.At, "there is an %s %s already", what, phrase.Name(n.Name))
	if t.Kind != schema.KindNull {
		e.Msg += ", of type " + t.String()
		return e.WithHint("write ALTER ATTRIBUTE %s TYPE … to change its type, or DROP it first", phrase.Name(n.Name))
	}
	return e
}

func addAttribute(s *schema.Schema, at diag.Span, a schema.Attribute) error {
	if err := checkName(at, "an attribute", a.Name, reservedAttributes); err != nil {
		return err
	}
	if err := notWritten(s, a.Name, at); err != nil {
		return err
	}
	if len(s.Attrs) >= schema.MaxAttributes {
		return diag.New(diag.Limit, at, "a base has at most %d attributes", schema.MaxAttributes)
	}
	s.TakeName(&a)
	a.ID = s.NextAttr
	s.NextAttr++
	s.Attrs = append(s.Attrs, a)
	return nil
}

// CreateEvent returns the schema with the event type.
func CreateEvent(s *ast.CreateEvent, sch *schema.Schema) (*schema.Schema, error) {
	if ev, ok := sch.Event(s.Name.Name); ok {
		return nil, taken(s.Name, ev, false)
	}
	out := edit(sch)
	ev, err := addEvent(out, s.Name, "an event")
	if err != nil {
		return nil, err
	}
	if err := addFields(out, ev, s.Fields); err != nil {
		return nil, err
	}
	if ev.Keep, err = keep(s.Keep); err != nil {
		return nil, err
	}
	return edited(out, cmp.Or(idProperty(ev, s.ID), describeEvent(ev, s.Options)))
}

// addEvent adds a type of events or objects; what it is called in messages.
func addEvent(s *schema.Schema, n ast.Ident, what string) (*schema.EventType, error) {
	if err := checkName(n.At, what, n.Name, reservedEvents); err != nil {
		return nil, err
	}
	if len(s.Events) >= schema.MaxEventTypes {
		return nil, diag.New(diag.Limit, n.At, "a base has at most %d event types", schema.MaxEventTypes)
	}
	s.Events = append(s.Events, schema.EventType{ID: s.NextEvent, Name: n.Name})
	s.NextEvent++
	return &s.Events[len(s.Events)-1], nil
}

func addFields(s *schema.Schema, ev *schema.EventType, fields []ast.Field) error {
	for _, f := range fields {
		t, err := typing.TypeOf(f.Type)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(ev.Props, func(p schema.Property) bool { return p.Name == f.Name.Name && p.Type == t && isAddedForMails(p) }); i >= 0 {
			ev.Props[i].Inferred = false
			continue
		}
		if p, ok := ev.Prop(f.Name.Name); ok {
			e := diag.New(diag.Exists, f.Name.At, "the %s %s has a property %s already, of type %s", eventWord(ev), phrase.Name(ev.Name), phrase.Name(p.Name), p.Type)
			return e.WithHint("give the new property another name; ALTER … TYPE changes the type of one that is there")
		}
		if err := addProp(s, ev, f.Name, t); err != nil {
			return err
		}
	}
	return nil
}

// isAddedForMails is true of a property that a trigger may have added before the script that declares it.
func isAddedForMails(p schema.Property) bool {
	return p.Inferred && slices.Contains([]string{names.MailTrigger, names.MailStep, names.MailChannel}, p.Name)
}

func addProp(s *schema.Schema, ev *schema.EventType, n ast.Ident, t schema.Type) error {
	if err := checkName(n.At, "a property", n.Name, reservedProps); err != nil {
		return err
	}
	if ev.IsHistory() {
		return diag.New(diag.Invalid, n.At, "%s is the history of an attribute, and has no property %s", phrase.Name(ev.Name), phrase.Name(n.Name)).
			WithHint("its columns are contact, time, old and new")
	}
	if len(ev.Props) >= schema.MaxProps {
		return diag.New(diag.Limit, n.At, "an event has at most %d properties", schema.MaxProps)
	}
	ev.Props = append(ev.Props, schema.Property{ID: s.NextProp, Name: n.Name, Type: t})
	s.NextProp++
	return nil
}

// maxKeep is the longest retention, 200 years: less than a time.Duration holds.
const maxKeep = 200 * 366 * calendar.Day

// keep reads KEEP: days and less, since months have no fixed length.
func keep(l *ast.Literal) (time.Duration, error) {
	if l == nil {
		return 0, nil
	}
	d, err := calendar.ParseDuration(l.Text)
	switch {
	case err != nil:
		return 0, diag.New(diag.Invalid, l.At, "%v", err)
	case d.Months != 0:
		return 0, diag.New(diag.Invalid, l.At, "%s has no fixed length", l.Text).WithHint("write KEEP %dd", d.Months*31)
	case d.MS == 0:
		return 0, diag.New(diag.Invalid, l.At, "KEEP %s would keep nothing", l.Text).WithHint("leave KEEP out to keep events for ever")
	case d.MS > maxKeep:
		return 0, diag.New(diag.Limit, l.At, "KEEP is at most 200 years").WithHint("leave it out to keep events for ever")
	}
	return time.Duration(d.MS) * time.Millisecond, nil
}

// idProperty sets the property that ID names.
func idProperty(ev *schema.EventType, n *ast.Ident) error {
	if n == nil {
		return nil
	}
	if n.Name == "event_id" { // which every event has, as a hash
		ev.HasID = true
		return nil
	}
	p, ok := ev.Prop(n.Name)
	if !ok {
		var names []string
		for _, p := range ev.Props {
			names = append(names, p.Name)
		}
		e := phrase.Unknown(n.At, "property", n.Name, names)
		if e.Hint == "" {
			e = e.WithHint("ID names one of the properties in the brackets: CREATE EVENT %s (%s KEY) ID %[2]s", phrase.Name(ev.Name), phrase.Name(n.Name))
		}
		return e
	}
	if !p.Type.Identifies() {
		return diag.New(diag.Type, n.At, "an ID is TEXT, KEY or INT; %s is %s", phrase.Name(p.Name), p.Type)
	}
	ev.HasID, ev.IDProp = true, p.ID
	return nil
}

// eventWord is what a type is called.
func eventWord(ev *schema.EventType) string {
	if ev.Object {
		return "object"
	}
	return "event"
}

// AlterEvent returns the schema with the properties of an event or an object added, the one dropped, an ID added or dropped,
// or another KEEP. ChangeKeep also checks what reads the events.
func AlterEvent(s *ast.AlterEvent, sch *schema.Schema) (*schema.Schema, error) {
	out := edit(sch)
	ev, ok := out.Event(s.Name.Name)
	if !ok {
		return nil, noType(s.Name, s.Object, sch)
	}
	if err := kindOf(s.Name, ev, s.Object, "ALTER"); err != nil {
		return nil, err
	}
	if err := notHistory(sch, ev, s.Name.At); err != nil && s.Keep == nil {
		return nil, err
	}
	if s.ID != nil {
		return edited(out, addID(ev, s.ID, sch))
	}
	if s.DropID != nil {
		return edited(out, dropID(ev, s.DropID, sch))
	}
	if s.Keep != nil {
		return edited(out, setKeep(ev, s.Keep))
	}
	if s.Drop == nil {
		return edited(out, addFields(out, ev, s.Add))
	}
	return dropProperty(s, out, ev, sch)
}

// addID gives an ID to a type that has none, or has that one.
func addID(ev *schema.EventType, n *ast.Ident, sch *schema.Schema) error {
	was := *ev
	if ev.Object {
		return diag.New(diag.Invalid, n.At, "every object has an id of its own, so its type takes no ID")
	}
	if len(ev.Copy.Key) > 0 {
		return keyInTheWay(n.At, ev)
	}
	ev.IDProp = 0
	if _, ok := ev.Prop(n.Name); !ok && n.Name != "event_id" {
		return noField(n.At, ev, n.Name)
	}
	if err := idProperty(ev, n); err != nil {
		return err
	}
	if was.HasID && was.IDProp != ev.IDProp {
		return diag.New(diag.Invalid, n.At, "%s has the ID %s already", phrase.Name(ev.Name), phrase.Name(idName(&was))).
			WithHint("take it away first: %s", dropIDStatement(&was))
	}
	if was.HasID || ev.IDProp == 0 {
		return nil
	}
	ev.IDAdded = true
	return eventIDsUnused(ev, n, sch)
}

// dropID has a type keep every row. The statement names it, which tells DROP ID from the DROP of a property called id.
func dropID(ev *schema.EventType, n *ast.Ident, sch *schema.Schema) error {
	switch {
	case ev.Object:
		return diag.New(diag.Invalid, n.At, "every object has an id; it cannot be dropped")
	case !ev.HasID && n.Name != idName(ev):
		return diag.New(diag.Invalid, n.At, "%s has no ID %s", phrase.Name(ev.Name), phrase.Name(n.Name)).
			WithHint("to keep the rows that repeat an event_id, write %s", dropIDStatement(ev))
	case n.Name != idName(ev):
		return diag.New(diag.Invalid, n.At, "the ID of %s is %s, not %s", phrase.Name(ev.Name), phrase.Name(idName(ev)), phrase.Name(n.Name)).
			WithHint("write %s", dropIDStatement(ev))
	}
	// Stored events lose the ids that they have from a property. Those that came as event_id stay.
	if ev.IDProp != 0 {
		if err := eventIDsUnused(ev, n, sch); err != nil {
			return err
		}
	}
	ev.HasID = false
	ev.IDProp = 0
	ev.IDAdded = false
	ev.Repeats = schema.RepeatsKept
	return nil
}

// idName returns the name of the column that identifies the events of a type.
func idName(ev *schema.EventType) string {
	p, _ := ev.PropByID(ev.IDProp)
	return cmp.Or(p.Name, "event_id")
}

func dropIDStatement(ev *schema.EventType) string {
	return "ALTER EVENT " + phrase.Name(ev.Name) + " DROP ID " + phrase.Name(idName(ev))
}

// eventIDsUnused refuses to give the stored events of a type other ids while a segment asks for them.
func eventIDsUnused(ev *schema.EventType, n *ast.Ident, sch *schema.Schema) error {
	asksForIDs := func(text string) bool { return strings.Contains(text, "event_id") }
	return unused(ast.Ident{Name: ev.Name, At: n.At}, "event_id of", "changed", users(sch, func(g *schema.Segment) bool {
		return slices.Contains(g.Events, ev.ID) && (asksForIDs(g.Text) || slices.ContainsFunc(g.Parts, func(p schema.Part) bool { return asksForIDs(p.Text) }))
	}))
}

func dropProperty(s *ast.AlterEvent, out *schema.Schema, ev *schema.EventType, sch *schema.Schema) (*schema.Schema, error) {
	i := slices.IndexFunc(ev.Props, func(p schema.Property) bool { return p.Name == s.Drop.Name })
	switch {
	case i == 0 && ev.Object:
		return nil, diag.New(diag.Invalid, s.Drop.At, "every object has an id; it cannot be dropped")
	case i < 0 && ev.HasID && strings.EqualFold(s.Drop.Name, "id"):
		return nil, diag.New(diag.Name, s.Drop.At, "there is no property %s of the event %s", phrase.Name(s.Drop.Name), phrase.Name(ev.Name)).
			WithHint("to take its ID away, name it: %s", dropIDStatement(ev))
	case i < 0 && slices.Contains(reservedProps, s.Drop.Name):
		return nil, diag.New(diag.Invalid, s.Drop.At, "every event has %s; it cannot be dropped", s.Drop.Name)
	case i < 0:
		return nil, noField(s.Drop.At, ev, s.Drop.Name)
	case ev.Meaning.Names(s.Drop.Name):
		return nil, diag.New(diag.Conflict, s.Drop.At, "the role of %s reads %s", phrase.Name(ev.Name), phrase.Name(s.Drop.Name)).
			WithHint("take the option away first, as in ALTER EVENT %s WITH (amount_by = '')", phrase.Name(ev.Name))
	case slices.Contains(ev.Copy.Key, s.Drop.Name):
		return nil, keyInTheWay(s.Drop.At, ev)
	case ev.IDProp == ev.Props[i].ID:
		return nil, diag.New(diag.Invalid, s.Drop.At, "%s is the ID of %s: without it the same event could not be told twice", phrase.Name(s.Drop.Name), phrase.Name(ev.Name)).
			WithHint("take the ID away first: %s", dropIDStatement(ev))
	}
	if err := unused(*s.Drop, "property", "dropped", propertyUsers(sch, ev.Props[i].ID)); err != nil {
		return nil, err
	}
	ev.Props = slices.Delete(ev.Props, i, i+1)
	undeclareConstant(ev, s.Drop.Name)
	return out, nil
}

// noType is the error of an event, or a type of objects, that does not exist.
func noType(n ast.Ident, object bool, sch *schema.Schema) error {
	if object {
		return names.UnknownObject(sch, n)
	}
	return names.UnknownEvent(sch, n)
}

func noAttribute(n ast.Ident, sch *schema.Schema) error {
	if _, ok := sch.Value(n.Name); ok {
		return diag.New(diag.Invalid, n.At, "%s is a named value: its type, and whether it is PERSONAL, follow from what it reads", phrase.Name(n.Name)).
			WithHint("alter that, or write CREATE OR REPLACE ATTRIBUTE %s AS …", phrase.Name(n.Name))
	}
	if slices.Contains(reservedAttributes, n.Name) {
		return diag.New(diag.Invalid, n.At, "every contact has %s; it cannot be dropped or renamed", n.Name)
	}
	return names.UnknownAttribute(sch, &ast.Name{Parts: []ast.Ident{n}})
}

// Drop returns the schema without the attribute, event type or type of objects, unless segments use it. Bases are
// the catalog's; for segments and waterfalls there is DropSegment, for look-ups and lists DropTable.
func Drop(s *ast.Drop, sch *schema.Schema) (*schema.Schema, error) {
	if v, ok := sch.Value(s.Name.Name); ok && s.Kind == ast.KindAttribute {
		return dropValue(s.Name, v, sch)
	}
	out := edit(sch)
	if s.Kind == ast.KindAttribute {
		i := attributeAt(out, s.Name.Name)
		if i < 0 {
			return nil, noAttribute(s.Name, sch)
		}
		if err := unused(s.Name, "attribute", "dropped", attributeUsers(sch, out.Attrs[i].ID)); err != nil {
			return nil, err
		}
		if err := dropHistory(out, &out.Attrs[i], s.Name); err != nil {
			return nil, err
		}
		out.ReleaseName(out.Attrs[i])
		out.Attrs = slices.Delete(out.Attrs, i, i+1)
		return out, nil
	}
	object := s.Kind == ast.KindObject
	i := eventAt(out, s.Name.Name)
	if i < 0 {
		return nil, noType(s.Name, object, sch)
	}
	if err := cmp.Or(kindOf(s.Name, &out.Events[i], object, "DROP"), notHistory(sch, &out.Events[i], s.Name.At)); err != nil {
		return nil, err
	}
	if err := unused(s.Name, eventWord(&out.Events[i]), "dropped", eventUsers(sch, &out.Events[i])); err != nil {
		return nil, err
	}
	out.Events = slices.Delete(out.Events, i, i+1)
	return out, nil
}

func attributeAt(s *schema.Schema, name string) int {
	return slices.IndexFunc(s.Attrs, func(a schema.Attribute) bool { return a.Name == name })
}

func eventAt(s *schema.Schema, name string) int {
	return slices.IndexFunc(s.Events, func(e schema.EventType) bool { return e.Name == name })
}

// renameAttributeOrEvent returns the schema with the attribute, event type or type of objects under its new name.
func renameAttributeOrEvent(s *ast.Rename, sch *schema.Schema) (*schema.Schema, error) {
	if v, ok := sch.Value(s.Name.Name); ok && s.Kind == ast.KindAttribute {
		return renameValue(s, v, sch)
	}
	out := edit(sch)
	if s.Kind == ast.KindAttribute {
		i := attributeAt(out, s.Name.Name)
		if i < 0 {
			return nil, noAttribute(s.Name, sch)
		}
		if a, ok := sch.Attr(s.To.Name); ok && a.ID >= schema.FirstAttrID {
			return nil, exists(s.To, "attribute", schema.Type{})
		}
		if _, ok := sch.Value(s.To.Name); ok {
			return nil, valueExists(s.To)
		}
		out.ReleaseName(out.Attrs[i])
		out.Attrs[i].Name = s.To.Name
		out.TakeName(&out.Attrs[i])
		return edited(out, cmp.Or(checkName(s.To.At, "an attribute", s.To.Name, reservedAttributes), renameHistory(out, out.Attrs[i], s.To.At)))
	}
	return renameEvent(s, out, sch)
}

func renameEvent(s *ast.Rename, out, sch *schema.Schema) (*schema.Schema, error) {
	object := s.Kind == ast.KindObject
	i := eventAt(out, s.Name.Name)
	if i < 0 {
		return nil, noType(s.Name, object, sch)
	}
	if err := cmp.Or(kindOf(s.Name, &out.Events[i], object, "RENAME"), notHistory(sch, &out.Events[i], s.Name.At)); err != nil {
		return nil, err
	}
	if j := eventAt(out, s.To.Name); j >= 0 {
		return nil, exists(s.To, eventWord(&out.Events[j]), schema.Type{})
	}
	what := eventWord(&out.Events[i])
	out.Events[i].Name = s.To.Name
	return edited(out, checkName(s.To.At, "an "+what, s.To.Name, reservedEvents))
}

// BaseName checks the name that a base is to have.
func BaseName(n ast.Ident) error { return checkName(n.At, "a base", n.Name, nil) }

// MarkPersonal returns the schema after ALTER ATTRIBUTE … [NOT] PERSONAL.
func MarkPersonal(s *ast.MarkPersonal, sch *schema.Schema) (*schema.Schema, error) {
	i := slices.IndexFunc(sch.Attrs, func(a schema.Attribute) bool { return a.Name == s.Name.Name })
	if i < 0 && slices.Contains(reservedAttributes, s.Name.Name) {
		return nil, diag.New(diag.Invalid, s.Name.At, "%s cannot be PERSONAL: every contact has it", s.Name.Name)
	}
	if i < 0 {
		return nil, noAttribute(s.Name, sch)
	}
	out := edit(sch)
	if s.Not {
		out.Attrs[i].Personal = false
		out.Attrs[i].Published = true
	} else {
		out.Attrs[i].SetPersonal()
	}
	return out, nil
}
