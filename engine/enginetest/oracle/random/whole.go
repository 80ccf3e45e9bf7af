package random

import (
	"fmt"
	"strings"

	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/engine/enginetest/oracle/script"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// Whole makes a run whose statements are of the whole language: its base has objects, look-ups, lists, waterfalls,
// accounts, zones and birthdays beside what New makes, and its contacts have few events, because the oracle tries
// every choice of them for a sequence.
func Whole(seed uint64, contacts int) *Run {
	run := begin(seed)
	run.whole = true
	run.fill(Size{Contacts: contacts, Writes: 24 * contacts})
	return run
}

// The attributes and the properties that mean something to the language.
const (
	account  = "account"  // TEXT of few values, for OF SAME
	tz       = "tz"       // TEXT, for local_hour
	birthday = "birthday" // DATE
)

var (
	accounts    = []string{"x", "y", "y", "Z", ""}
	zoneTexts   = []string{"Europe/Warsaw", "America/New_York", "-05:00", "+05:30", "UTC", "Asia/Kolkata", "nowhere", "", "Pacific/Apia", "Australia/Lord_Howe"}
	windowZones = []string{"Europe/Warsaw", "America/New_York", "-05:00", "UTC", "Asia/Kathmandu", "Australia/Lord_Howe", "+14:00"}
	objectIDs   = []string{"p1", "p2", "p3", "P1", " ", "it's"}
	listNames   = []string{"some words", "numbers"}
	waterfalls  = []string{"rfm", "Tiers"}
)

// addWhole makes what only whole runs have.
func (run *Run) addWhole(s *schema.Schema) {
	for _, name := range []string{account, tz} {
		addAttr(s, name, schema.Type{Kind: schema.KindText})
	}
	addAttr(s, birthday, schema.Type{Kind: schema.KindDate})
	for _, name := range []string{"pet", "Car"} {
		et := schema.EventType{ID: s.NextEvent, Name: name, Object: true}
		s.NextEvent++
		addProp(s, &et, schema.ObjectID, schema.Type{Kind: schema.KindText})
		addProp(s, &et, "seen", schema.Type{Kind: schema.KindTimestamp})
		addProp(s, &et, "species", schema.Type{Kind: schema.KindText})
		addProp(s, &et, "n", schema.Type{Kind: schema.KindInt})
		if name == "pet" {
			for _, k := range kinds {
				addProp(s, &et, "p "+k.String(), run.typ(k))
			}
		}
		s.Events = append(s.Events, et)
	}
	columns := []schema.Column{
		{Name: "kind", Type: schema.Type{Kind: schema.KindText}}, {Name: "size", Type: schema.Type{Kind: schema.KindInt}},
		{Name: "since", Type: schema.Type{Kind: schema.KindDate}}, {Name: "ok", Type: schema.Type{Kind: schema.KindBool}},
		{Name: "price", Type: schema.Type{Kind: schema.KindDecimal, Scale: 2}}, {Name: "at", Type: schema.Type{Kind: schema.KindTimestamp}},
	}
	for i, key := range []string{"category", "n", "key"} {
		name := []string{"store", "codes", "Token Names"}[i]
		script.AddTable(s, schema.Table{Name: name, Key: key, Columns: columns[:2+run.r.IntN(len(columns)-1)]})
	}
	for _, name := range listNames {
		script.AddTable(s, schema.Table{Name: name})
	}
}

// special is the value of an attribute that means something.
func (run *Run) special(name string, t schema.Type) (schema.Value, bool) {
	switch {
	case t.Kind == schema.KindText && name == account:
		return schema.Value{Kind: t.Kind, S: pick(run, accounts)}, true
	case t.Kind == schema.KindText && name == tz:
		return schema.Value{Kind: t.Kind, S: pick(run, zoneTexts)}, true
	case t.Kind == schema.KindDate && name == birthday && run.chance(0.3):
		return schema.Value{Kind: t.Kind, I: 11016}, true // 2000-02-29
	case t.Kind == schema.KindDate && name == birthday:
		day := run.end/dayMS - 365*run.r.Int64N(40) - run.r.Int64N(30) + 10
		return schema.Value{Kind: t.Kind, I: day}, true
	}
	return schema.Value{}, false
}

// types are the types of events, without those of objects.
func (run *Run) types() []schema.EventType {
	var out []schema.EventType
	for _, et := range run.schema.Events {
		if !et.Object {
			out = append(out, et)
		}
	}
	return out
}

// objects are the types of objects.
func (run *Run) objects() []schema.EventType {
	var out []schema.EventType
	for _, et := range run.schema.Events {
		if et.Object {
			out = append(out, et)
		}
	}
	return out
}

// put creates, changes or deletes an object.
func (run *Run) put(contact string) {
	types := run.objects()
	if len(types) == 0 {
		return
	}
	et := pick(run, types)
	op := Op{Kind: PutObject, NowMS: run.now, Object: oracle.Object{Type: et.Name, ID: pick(run, objectIDs), Contact: contact}}
	if run.chance(0.15) {
		op.Kind = DropObject
	} else {
		op.Object.Set = run.props(et)
		for _, p := range et.Props {
			if p.Name == schema.ObjectID {
				delete(op.Object.Set, p.ID)
			}
		}
	}
	run.Ops = append(run.Ops, op)
}

// row creates, changes or deletes a row of a look-up, or changes a list.
func (run *Run) row() {
	table := pick(run, run.schema.Tables)
	op := Op{Kind: PutRow, NowMS: run.now, ID: table.Name, Key: pick(run, words)}
	switch {
	case table.List():
		op.Kind, op.Add = SetList, run.chance(0.8)
		for range 1 + run.r.IntN(4) {
			op.IDs = append(op.IDs, run.listed(table.Name))
		}
	case run.chance(0.15):
		op.Kind = DropRow
	default:
		op.Row = map[string]schema.Value{}
		for _, c := range table.Columns {
			if run.chance(0.7) {
				op.Row[c.Name] = run.value(c.Type)
			}
		}
	}
	if table.Key == "n" {
		op.Key = fmt.Sprint(run.r.IntN(9) - 3)
	}
	run.Ops = append(run.Ops, op)
}

// listed is a value of a list: of words, or of numbers, days and instants, some of them written oddly.
func (run *Run) listed(list string) string {
	if list == listNames[0] || run.chance(0.1) {
		return pick(run, words)
	}
	if run.chance(0.3) {
		return strings.Trim(pick(run, []string{run.instantText(), "'" + run.dayText() + "'"}), "'")
	}
	return pick(run, []string{"0", "1", "2", "-3", " 4 ", "007", "2.50", "2.5", "1e1", "0.1", "-0", "9223372036854775807", "1.005", "3.0", "x"})
}

// addWaterfalls makes waterfalls, of which the second may look at the parts of the first.
func (run *Run) addWaterfalls() {
	s := run.schema.Clone()
	for _, name := range waterfalls {
		text := quotedName(name) + " AS "
		n := 1 + run.r.IntN(3)
		for i := range n {
			text += fmt.Sprintf("part%d: %s, ", i, run.storableCondition(1+run.r.IntN(2)))
		}
		stmt, err := parse.Statement("CREATE WATERFALL " + text + "rest")
		w, ok := stmt.(*ast.CreateWaterfall)
		if err != nil || !ok {
			return // the parser's business, which other tests look after
		}
		script.PutSegment(s, script.Waterfall(w))
		run.publish(s)
		s = s.Clone()
	}
}

func quotedName(s string) string { return name(s) }

// keep does what only an oracle.Keeper can do; another target is spared it.
func (o Op) keep(t oracle.Target) error {
	k, ok := t.(oracle.Keeper)
	if !ok {
		return nil
	}
	switch o.Kind {
	case PutObject:
		return k.PutObject(o.Object, o.NowMS)
	case DropObject:
		return k.DropObject(o.Object, o.NowMS)
	case PutRow:
		return k.PutRow(o.ID, o.Key, o.Row, o.NowMS)
	case DropRow:
		return k.DropRow(o.ID, o.Key, o.NowMS)
	}
	return k.SetList(o.ID, o.IDs, o.Add, o.NowMS)
}
