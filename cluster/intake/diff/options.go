package diff

import (
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Options are what a COPY says of stored events.
type Options struct {
	replaceByID  bool
	replaceRange match.Span // empty if no range is replaced
	allowEmpty   bool       // a file without rows may empty the range
}

// Replaces says whether the load may remove stored events.
func (o Options) Replaces() bool { return o.replaceByID || !o.replaceRange.Empty() }

// OptionsOf reads the options of a statement, and refuses those that do not fit its target. Times without a zone are in the
// file's, or if that is nil in the base's.
func OptionsOf(stmt *ast.CopyFrom, sch *schema.Schema, fileZone *calendar.Zone) (o Options, err error) {
	zone := fileZone
	if zone == nil {
		if zone, err = bind.Zone(sch); err != nil {
			return o, err
		}
	}
	span := match.Always
	var ofRange, ofID, ofEmpty *ast.Option
	for i := range stmt.Options {
		option := &stmt.Options[i]
		switch option.Key.Name {
		case ast.OptionReplaceByID:
			ofID = option
			o.replaceByID, err = switchOf(option)
		case ast.OptionAllowEmpty:
			ofEmpty = option
			o.allowEmpty, err = switchOf(option)
		case ast.OptionReplaceSince:
			ofRange = option
			span.From, err = instantOf(option, zone)
		case ast.OptionReplaceBefore:
			ofRange = option
			span.To, err = instantOf(option, zone)
		}
		if err != nil {
			return o, err
		}
	}

	if o.allowEmpty && ofRange == nil {
		return o, diag.New(diag.Invalid, ofEmpty.At, "allow_empty is for a segment, a list or a range that is replaced; this COPY removes nothing").WithHint("leave it out")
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
	}
	if o.replaceByID {
		err = checkReplaces(ofID, stmt, sch)
	}
	return o, err
}

func switchOf(option *ast.Option) (bool, error) {
	on, err := strconv.ParseBool(option.Value)
	if err != nil {
		return false, diag.New(diag.Invalid, option.At, "%s is true or false, not %s", option.Key.Name, phrase.Text(option.Value))
	}
	return on, nil
}

func instantOf(option *ast.Option, zone *calendar.Zone) (int64, error) {
	ms, err := scalar.ParseInstant(option.Value, zone)
	if err != nil {
		return 0, diag.New(diag.Invalid, option.At, "%s is a day or an instant: %v", option.Key.Name, err)
	}
	return ms, nil
}

// checkReplaces refuses an option that replaces events where the statement cannot.
func checkReplaces(option *ast.Option, stmt *ast.CopyFrom, sch *schema.Schema) error {
	name, target := option.Key.Name, phrase.Name(stmt.Target.Name)
	event, exists := sch.Event(stmt.Target.Name)
	switch {
	case !HasEvents(sch, stmt.Target.Name):
		return diag.New(diag.Invalid, option.At, "%s is an option for events, and these are rows of %s", name, target).
			WithHint("leave it out: such rows overwrite what is stored anyway")
	case stmt.Again:
		return diag.New(diag.Invalid, option.At, "AGAIN stores all rows without looking at the stored events, so it cannot replace any").
			WithHint("leave out AGAIN or %s", name)
	case name == ast.OptionReplaceByID && (!exists || !event.HasID):
		return diag.New(diag.Invalid, option.At, "%s has no ID by which its events could be replaced", target).
			WithHint("give it one with ALTER EVENT %s ID property, or replace a range of time with replace_since and replace_before", target)
	}
	return nil
}

// HasEvents says whether the rows of a target are events. A name that the base does not have becomes an event type.
func HasEvents(sch *schema.Schema, target string) bool {
	if event, ok := sch.Event(target); ok {
		return !event.Object
	}
	_, isLookup := sch.Table(target, false)
	return !isLookup && target != bind.ContactsTable
}

// origin says where the statement takes a property from.
type origin int

const (
	fromFile     origin = iota
	fromConstant        // such as campaign = 'one'; events with another value are other events
	fromLoad            // now(), today() or row_number(), which tell of the load and not of the event
)

func originOf(stmt *ast.CopyFrom, name string) origin {
	for _, assign := range stmt.Map {
		if !strings.EqualFold(ast.Dotted(assign.Name.Parts), name) {
			continue
		}
		readsFile, readsLoad := false, false
		ast.Walk(assign.X, func(x ast.Expr) bool {
			switch x := x.(type) {
			case *ast.Name:
				readsFile = true
			case *ast.Call:
				readsLoad = readsLoad || slices.Contains([]string{"now", "today", "row_number"}, x.Fn.Name)
			}
			return true
		})
		switch {
		case readsFile:
			return fromFile
		case readsLoad:
			return fromLoad
		}
		return fromConstant
	}
	return fromFile
}
