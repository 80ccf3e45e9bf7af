package load

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
)

// options are the parsed WITH clause.
type options struct {
	tabular.Options
	write.Effects
	allowEmpty  bool
	strict      bool
	accepted    []tabular.Topic
	acceptance  *tabular.Acceptance // nil unless the rows go to a table
	identifiers []string            // see ingest.Config
	isSnapshot  bool                // the rows are the whole table, as delete_missing says
	ofContacts  *ast.Option         // an option that is valid only for contacts, if there is one
	ofEvents    *ast.Option         // likewise for events
	ofCopy      *ast.Option         // likewise for Copy
	lookupKey   *ast.Option
}

// readOptions reads the options of a statement, whose names the parser has checked.
func readOptions(list []ast.Option) (o options, err error) {
	o.Effects, err = write.EffectsOf(list)
	if err != nil {
		return o, err
	}
	for _, x := range list {
		switch x.Key.Name {
		case ast.OptionDryRun, ast.OptionTriggers:
		case ast.OptionAllowEmpty:
			o.allowEmpty, err = strconv.ParseBool(x.Value)
			if err != nil {
				err = fmt.Errorf("allow_empty is true or false, not %q", x.Value)
			}
		case ast.OptionOnlyEmpty, ast.OptionOnlyExisting, ast.OptionOnlyNew, ast.OptionCreateMissing, ast.OptionSkipEmpty, ast.OptionAddToSets: // the mapping reads them
			o.ofContacts = &x
		case ast.OptionReplaceByID, ast.OptionReplaceSince, ast.OptionReplaceBefore, ast.OptionAllowRemoval, ast.OptionRows, ast.OptionKey: // the comparison reads them
			o.ofEvents = &x
		case ast.OptionLookupKey:
			o.lookupKey = &x
		case ast.OptionQuery, ast.OptionDeleteMissing, ast.OptionTime, ast.OptionFormerAddresses:
			o.ofCopy = &x
			o.isSnapshot = o.isSnapshot || x.Key.Name == ast.OptionDeleteMissing
		case ast.OptionStrict:
			o.ofCopy = &x
			o.strict, err = strconv.ParseBool(x.Value)
			if err != nil {
				err = fmt.Errorf("strict is true or false, not %q", x.Value)
			}
		case ast.OptionAccept:
			o.ofCopy = &x
			o.accepted = append(o.accepted, tabular.Topic(x.Value))
			if topics := tabular.Topics(); !slices.Contains(topics, tabular.Topic(x.Value)) {
				err = fmt.Errorf("accept names one of the topics %v, not %q; write it once for each", topics, x.Value)
			}
		case ast.OptionReuseIDs, ast.OptionKeepOptOuts:
			o.ofContacts = &x
		default:
			err = o.Dialect.Set(x.Key.Name, x.Value)
		}
		if err != nil {
			return o, diag.New(diag.Invalid, x.At, "%v", err)
		}
	}
	return o, nil
}

// keptOptOutsOf returns client.Block.KeepOptOuts for a statement.
func keptOptOutsOf(stmt *ast.CopyFrom) string {
	var attributes []string
	for _, o := range stmt.Options {
		if o.Key.Name == ast.OptionKeepOptOuts {
			attributes = append(attributes, o.Value)
		}
	}
	if attributes == nil {
		return ""
	}
	list, _ := json.Marshal(attributes) // texts
	return string(list)
}
