package ast

import (
	"slices"
	"strconv"
	"strings"
)

// OptionNull is an option that may be given several times: each is a text that stands for no value.
const OptionNull = "null"

// The options that are not about how the file is written.
const (
	OptionEach   = "each"    // the key of an array of which each element is a row
	OptionDryRun = "dry_run" // show what would be written, and write nothing

	OptionTriggers = "triggers" // false: no trigger sends the transitions that the statement causes

	OptionIfVersion = "if_version" // the version of a segment or a waterfall that a replacement started from

	OptionOnlyEmpty    = "only_empty"    // a row sets only the attributes that are null
	OptionOnlyExisting = "only_existing" // a row creates no contact
	OptionOnlyNew      = "only_new"      // a row changes no contact that exists
	OptionAllowEmpty   = "allow_empty"   // a file without rows may empty a segment, a list or a range of events

	OptionCreateMissing = "create_missing" // under BY, an address that nobody has becomes a contact
	OptionSkipEmpty     = "skip_empty"     // an empty cell leaves the stored value as it is
	OptionAddToSets     = "add_to_sets"    // the values of a SET are added to those that are stored
	OptionKeepOptOuts   = "keep_opt_outs"  // an attribute with consent, in which no row ends an opt-out; it may be given several times

	OptionReplaceByID   = "replace_by_id"  // a row replaces the event of its contact that has its id
	OptionReplaceSince  = "replace_since"  // the file replaces the events from this instant on
	OptionReplaceBefore = "replace_before" // the file replaces the events before this instant
	OptionAllowRemoval  = "allow_removal"  // a range is replaced even if the file looks incomplete

	OptionLookupKey = "lookup_key" // the target is a look-up with this key, which is created if the base lacks it
	OptionReuseIDs  = "reuse_ids"  // a row creates its contact again, even if that was merged away or erased
	OptionTime      = "time"       // the column that dates a row of contacts or objects, so that it overwrites no newer value

	OptionQuery         = "query"          // the SELECT that a database is asked
	OptionDeleteMissing = "delete_missing" // how many contacts that the source lacks may be deleted

	OptionStrict = "strict" // the load fails where it would create or widen a column
	OptionAccept = "accept" // a doubt at which the load does not stop; it may be given several times

	OptionRows = "rows" // what the rows are to the stored events: one of RowsValues
	OptionKey  = "key"  // the columns that identify an event among those of its contact; its List has their names as texts
)

// The values of OptionRows.
const (
	RowsAuto      = "auto"      // COPY acts on clear evidence, and otherwise asks
	RowsNew       = "new"       // all rows are new events
	RowsOverlap   = "overlap"   // rows that equal a stored event are in already, and all others are new
	RowsRepeat    = "repeat"    // a row that differs from its stored event is left out
	RowsCorrected = "corrected" // a row that differs from its stored event replaces it
)

// RowsValues are the values of OptionRows.
var RowsValues = []string{RowsNew, RowsOverlap, RowsRepeat, RowsCorrected, RowsAuto}

// KeyOption returns key = (names).
func KeyOption(names ...string) Option {
	list := &OptionList{}
	for _, name := range names {
		list.Values = append(list.Values, &Literal{Kind: LitText, Text: name})
	}
	return Option{Key: Ident{Name: OptionKey}, List: list}
}

// Whether a file names its columns, and whether its fields may hold line breaks and backslash escapes.
const (
	optionHeader    = "header"
	optionMultiline = "multiline"
	optionEscapes   = "escapes"
)

// OptionFormerAddresses says whose a row is that has, under BY, an address which a contact has given up before the row's time.
const OptionFormerAddresses = "former_addresses"

// The values of OptionFormerAddresses.
const (
	FormerAddressesSame  = "same"  // that contact's
	FormerAddressesOther = "other" // somebody else's
)

// FileOptions are the options that WITH has where a statement reads a file.
var FileOptions = []string{
	"dates", "decimal", "timezone", "encoding", OptionNull, "delimiter", optionHeader, "sets", "sheet", OptionEach, "ids",
	"format", "json", "empty", optionMultiline, OptionOnlyEmpty, OptionOnlyExisting, OptionOnlyNew, OptionAllowEmpty, OptionDryRun, OptionTriggers,
	OptionReplaceByID, OptionReplaceSince, OptionReplaceBefore, OptionCreateMissing, OptionSkipEmpty, OptionAddToSets,
	OptionAllowRemoval, OptionRows, OptionKey, OptionLookupKey, OptionReuseIDs, OptionQuery, OptionDeleteMissing, optionEscapes, OptionStrict, OptionAccept,
	OptionKeepOptOuts, OptionFormerAddresses, OptionTime, "quote", "totals", "subheader", "short_years", "percent", "zeros", "currencies", "types",
}

// CellOptions are those of FileOptions that say how cells are written. They may be repeated for single columns: decimal = 'amount=,'.
var CellOptions = []string{"dates", "decimal", "timezone", "sets", "short_years", "percent", "zeros", "currencies", "types"}

// DefinitionOptions are the options that WITH has behind a segment, a waterfall or a list that is not read from a file.
var DefinitionOptions = []string{OptionDryRun, OptionTriggers}

// SegmentOptions are the DefinitionOptions and those that only a segment or a waterfall has.
var SegmentOptions = []string{OptionDryRun, OptionTriggers, OptionIfVersion, OptionDescription, OptionLabels}

// OptionExcel is the option of a file that is written for spreadsheets.
const OptionExcel = "excel"

// OptionCompression names the codec of a Parquet file that is written.
const OptionCompression = "compression"

// ExportOptions are the options that WITH has where a statement writes a file. All but timezone and compression are for CSV.
var ExportOptions = []string{OptionExcel, "delimiter", "decimal", "sets", "timezone", OptionCompression}

// IsSwitch says whether an option, of whichever statement, is true or false, and true where its name stands alone.
func IsSwitch(option string) bool {
	switch option {
	case optionHeader, optionMultiline, OptionDryRun, OptionTriggers, OptionExcel, OptionOnlyEmpty, OptionOnlyExisting, OptionOnlyNew, OptionAllowEmpty, OptionReplaceByID,
		OptionInferred, OptionCreateMissing, OptionSkipEmpty, OptionAddToSets, OptionAllowRemoval, OptionReuseIDs, OptionPassive, optionEscapes, OptionStrict,
		"widen_to_text", "frozen", "paused", "once", "park_errors", "tls", "best_hour", "next_day", "conditions", "running":
		return true
	}
	return false
}

// Replaces says whether an option has COPY remove stored events.
func (o Option) Replaces() bool {
	switch o.Key.Name {
	case OptionReplaceSince, OptionReplaceBefore:
		return true
	case OptionRows:
		return strings.EqualFold(o.Value, RowsCorrected)
	case OptionReplaceByID:
		on, err := strconv.ParseBool(o.Value)
		return on || err != nil
	}
	return false
}

// TimeColumn returns the column that OptionTime names, or nil without that option.
func (s *CopyFrom) TimeColumn() *Name {
	for _, o := range s.Options {
		if o.Key.Name == OptionTime {
			return &Name{Parts: []Ident{{Name: o.Value, Quoted: true, At: o.At}}}
		}
	}
	return nil
}

// FileNames returns the names of the files that a statement reads or writes. Each is a text or a parameter.
func FileNames(stmt Stmt) []*Literal {
	var names []*Literal
	switch s := stmt.(type) {
	case *CopyFrom:
		names = append(s.Files(), s.RejectsTo)
	case *CopyTo:
		names = []*Literal{s.File}
	case *CreateSegment:
		names = []*Literal{s.File, s.RejectsTo}
	case *Subscription:
		names = []*Literal{s.File, s.RejectsTo}
	case *CreateList:
		names = []*Literal{s.File, s.RejectsTo}
	}
	return slices.DeleteFunc(names, func(name *Literal) bool { return name == nil })
}

// files adds the parameters that name a statement's files.
func (e *expressions) files(stmt Stmt) {
	for _, name := range FileNames(stmt) {
		e.add(ifParam(name))
	}
}
