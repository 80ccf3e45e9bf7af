package diff

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// Options say how a COPY treats stored events. They come from the statement or its event type.
type Options struct {
	rows string // one of ast.RowsValues, or empty if undeclared
	key  []string

	replaceByID  bool
	replaceRange match.Span // empty if no range is replaced
	inOtherZone  match.Span // that range in another zone by which the rows may have been chosen; empty without one
	inUTC        match.Span // that range in UTC; empty if the statement names a zone
	allowEmpty   bool       // a file without rows may empty the range
	allowRemoval bool       // a file that looks incomplete may replace it
	reuseIDs     bool       // rows create contacts again that were merged away or erased

	// Accepted has the answers of the option accept, in this load and earlier ones.
	Accepted *tabular.Acceptance

	scope scope
	zone  *calendar.Zone // of the base
}

// Replaces says whether the load may remove stored events.
func (o *Options) Replaces() bool { return o.correctsIdentified() || !o.replaceRange.Empty() }

// Bounds returns the values of replace_since and replace_before, in that order, omitting absent ones. They are formatted in the
// load's time zone, so that they also apply to a zoneless column.
func Bounds(stmt *ast.CopyFrom, sch *schema.Schema, zone *calendar.Zone, with bind.Options) (bounds []string, _ error) {
	for _, name := range []string{ast.OptionReplaceSince, ast.OptionReplaceBefore} {
		i := slices.IndexFunc(stmt.Options, func(o ast.Option) bool { return o.Key.Name == name })
		if i < 0 {
			continue
		}
		ms, err := constants{sch, with, zone}.instant(&stmt.Options[i])
		if err != nil {
			return nil, err
		}
		bounds = append(bounds, string(zone.AppendISO(nil, ms)))
	}
	return bounds, nil
}

// AllNew says whether all rows are declared to be new events.
func (o *Options) AllNew() bool { return o.rows == ast.RowsNew }

// IsKey says whether a property is part of the key.
func (o *Options) IsKey(name string) bool { return slices.Contains(o.key, name) }

// HasKey says whether columns are declared that identify an event.
func (o *Options) HasKey() bool { return len(o.key) > 0 }

// IdentifiesByValues says whether a row that differs from a stored event in any value is another event, unless it has an ID.
func (o *Options) IdentifiesByValues() bool { return o.rows == ast.RowsOverlap && !o.HasKey() }

// correctsIdentified says whether a row replaces the event that has its id or its key.
func (o *Options) correctsIdentified() bool { return o.replaceByID || o.rows == ast.RowsCorrected }

// choosesAmongRepeats says whether the load was told which of several rows with one id or key counts.
func (o *Options) choosesAmongRepeats() bool {
	return o.correctsIdentified() || o.rows == ast.RowsRepeat || o.Accepted.Has(tabular.TopicRepeatedRows)
}

// OptionsOf reads the options of a statement, and refuses those that do not fit its target. Times without a zone are in the
// file's, or if that is nil in the base's.
func OptionsOf(stmt *ast.CopyFrom, sch *schema.Schema, fileZone *calendar.Zone, with bind.Options) (o Options, err error) {
	o.zone, err = bind.Zone(sch)
	if err != nil {
		return o, err
	}
	values := constants{sch: sch, with: with, zone: cmp.Or(fileZone, o.zone)}
	span := match.Always
	var accepted []tabular.Topic
	var ofRange, ofID, ofAllow *ast.Option
	for i := range stmt.Options {
		option := &stmt.Options[i]
		switch option.Key.Name {
		case ast.OptionReplaceByID:
			ofID = option
			o.replaceByID, err = switchOf(option)
		case ast.OptionReuseIDs:
			o.reuseIDs, err = switchOf(option)
		case ast.OptionAllowEmpty:
			ofAllow = option
			o.allowEmpty, err = switchOf(option)
		case ast.OptionAllowRemoval:
			ofAllow = option
			o.allowRemoval, err = switchOf(option)
		case ast.OptionReplaceSince:
			ofRange = option
			span.From, err = values.instant(option)
		case ast.OptionReplaceBefore:
			ofRange = option
			span.To, err = values.instant(option)
		case ast.OptionAccept:
			accepted = append(accepted, tabular.Topic(option.Value))
			if topics := tabular.Topics(); !slices.Contains(topics, tabular.Topic(option.Value)) {
				err = diag.New(diag.Invalid, option.At, "accept names one of the topics %v, not %s", topics, phrase.Text(option.Value))
			}
		case ast.OptionRows, ast.OptionKey:
			err = checkOfEvents(option, stmt, sch)
		}
		if err != nil {
			return o, err
		}
	}

	o.Accepted = tabular.NewAcceptance(accepted, ingest.StoredAnswers(sch, stmt.Target.Name))
	deletesMissing := slices.ContainsFunc(stmt.Options, func(o ast.Option) bool { return o.Key.Name == ast.OptionDeleteMissing })
	if (o.allowEmpty && !deletesMissing || o.allowRemoval) && ofRange == nil {
		return o, diag.New(diag.Invalid, ofAllow.At, "%s is for a segment, a list or a range that is replaced; this COPY removes nothing", ofAllow.Key.Name).
			WithHint("leave it out")
	}
	if ofRange != nil {
		if span.Empty() {
			return o, diag.New(diag.Invalid, ofRange.At, "the range to replace has no instant: replace_before is not after replace_since").
				WithHint("replace_before is the first instant that stays, so for one day write the day after it")
		}
		if err := checkReplaces(ofRange, stmt, sch); err != nil {
			return o, err
		}
		o.replaceRange = span
		o.inOtherZone = values.rangeIn(otherZone(stmt, fileZone, o.zone), stmt)
		if fileZone == nil && o.inOtherZone.Empty() {
			o.inUTC = values.rangeIn(calendar.UTC, stmt)
		}
	}
	if o.replaceByID {
		if err := checkReplaces(ofID, stmt, sch); err != nil {
			return o, err
		}
	}
	if !HasEvents(sch, stmt.Target.Name) {
		return o, nil
	}
	event, exists := sch.Event(stmt.Target.Name)
	if !exists {
		event = &schema.EventType{Name: stmt.Target.Name}
	}
	if err := o.declare(stmt, event); err != nil {
		return o, err
	}
	o.scope, err = values.scopeOf(stmt, event)
	return o, err
}

// declare reads the rows and key options. The statement overrides the event type's defaults.
func (o *Options) declare(stmt *ast.CopyFrom, event *schema.EventType) error {
	unremembered := *event
	unremembered.Copy = schema.CopyDefaults{}
	said, err := write.Declared(&unremembered, stmt.Options)
	if err != nil {
		return err
	}
	compares := o.Replaces() || len(said.Key) > 0 || said.Rows != "" && said.Rows != ast.RowsNew
	if stmt.Again || said.Rows == ast.RowsNew {
		if compares {
			return diag.New(diag.Invalid, stmt.Target.At, "AGAIN and rows = 'new' store all rows without a comparison, but another option needs one").
				WithHint("leave one of them out")
		}
		o.rows = ast.RowsNew
		return nil
	}
	all, err := write.Declared(event, stmt.Options)
	o.rows = all.Rows
	o.key = all.Key
	if o.AllNew() && compares {
		o.rows = ""
	}
	// Under overlap a row is its own identity.
	if o.rows == ast.RowsOverlap && len(said.Key) == 0 {
		o.key = nil
	}
	return err
}

func switchOf(option *ast.Option) (bool, error) {
	on, err := strconv.ParseBool(option.Value)
	if err != nil {
		return false, diag.New(diag.Invalid, option.At, "%s is true or false, not %s", option.Key.Name, phrase.Text(option.Value))
	}
	return on, nil
}

func checkOfEvents(option *ast.Option, stmt *ast.CopyFrom, sch *schema.Schema) error {
	if HasEvents(sch, stmt.Target.Name) {
		return nil
	}
	return diag.New(diag.Invalid, option.At, "%s is an option for events, and these are rows of %s", option.Key.Name, phrase.Name(stmt.Target.Name)).
		WithHint("leave it out: such rows overwrite what is stored anyway")
}

// checkReplaces refuses an option that replaces events where the statement cannot.
func checkReplaces(option *ast.Option, stmt *ast.CopyFrom, sch *schema.Schema) error {
	name := option.Key.Name
	event, exists := sch.Event(stmt.Target.Name)
	if err := checkOfEvents(option, stmt, sch); err != nil {
		return err
	}
	switch {
	case stmt.Again:
		return diag.New(diag.Invalid, option.At, "AGAIN stores all rows without looking at the stored events, so it cannot replace any").
			WithHint("leave out AGAIN or %s", name)
	case name == ast.OptionReplaceByID && (!exists || !event.HasID && event.Repeats == schema.RepeatsKept):
		return noIDToReplaceBy(option.At, stmt)
	}
	return nil
}

func noIDToReplaceBy(at diag.Span, stmt *ast.CopyFrom) error {
	target := phrase.Name(stmt.Target.Name)
	return diag.New(diag.Invalid, at, "%s has no ID by which its events could be replaced", target).
		WithHint("give it one with ALTER EVENT %s ID property, or replace a range of time with replace_since and replace_before", target)
}

// HasEvents says whether the rows of a target are events. A name that the base does not have becomes an event type.
func HasEvents(sch *schema.Schema, target string) bool {
	if event, ok := sch.Event(target); ok {
		return !event.Object
	}
	_, isLookup := sch.Table(target, false)
	return !isLookup && target != bind.ContactsTable
}
