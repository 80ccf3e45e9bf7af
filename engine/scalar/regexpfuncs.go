package scalar

import (
	"errors"
	"fmt"

	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// RegexpFunction is a call that makes a text by a regular expression. It is null if one of its arguments is.
type RegexpFunction struct {
	Args []plan.Expr // the first is the text, and the others are constants

	// One of these is set.
	Replacer *text.Replacer
	Extract  func(s []byte) (part []byte, known bool)
}

// RegexpFunctionOf compiles a call of regexp_replace, of regexp_extract, or of PostgreSQL's substring by a pattern. It returns false for another call,
// and for one that Compile refuses.
func RegexpFunctionOf(x *plan.Call) (f RegexpFunction, ok bool) {
	var name plan.Named
	f.Args = x.Args
	if x.Fn == plan.FnNamed {
		name, f.Args = x.Named()
	}
	var err error
	switch call := (&plan.Call{Args: f.Args}); {
	case x.Fn == plan.FnRegexpReplace:
		f.Replacer, err = ownReplacer(call)
	case x.Fn != plan.FnNamed:
		return f, false
	case name == plan.NamedRegexpReplace:
		f.Replacer, err = postgresReplacer(call)
	case name == plan.NamedRegexpReplaceFirst:
		f.Replacer, err = firstReplacer(call)
	case name == plan.NamedRegexpSubstring:
		f.Extract, err = substringExtractor(call)
	case name == plan.NamedRegexpExtract:
		f.Extract, err = groupExtractor(call)
	default:
		return f, false
	}
	return f, err == nil
}

func ownReplacer(x *plan.Call) (*text.Replacer, error) { return replacer(x, true, false) }

func firstReplacer(x *plan.Call) (*text.Replacer, error) { return replacer(x, false, false) }

func postgresReplacer(x *plan.Call) (*text.Replacer, error) {
	return replacer(x, constTruth(x, 3), true)
}

func replacer(x *plan.Call, all, longest bool) (*text.Replacer, error) {
	re, err := text.NewRegexp(constText(x, 1), longest)
	if err != nil {
		return nil, fmt.Errorf("regexp_replace: %w", err)
	}
	return re.Replacer(constText(x, 2), all), nil
}

func substringExtractor(x *plan.Call) (func([]byte) ([]byte, bool), error) {
	re, err := text.NewRegexp(constText(x, 1), true)
	if err != nil {
		return nil, fmt.Errorf("substring: %w", err)
	}
	return re.Extract, nil
}

func groupExtractor(x *plan.Call) (func([]byte) ([]byte, bool), error) {
	re, err := text.NewRegexp(constText(x, 1), false)
	if err != nil {
		return nil, fmt.Errorf("regexp_extract: %w", err)
	}
	group, ok := plan.AsConst(x.Args[len(x.Args)-1])
	if !ok || group.Value.I < 0 || group.Value.I > 9 {
		return nil, errors.New("regexp_extract takes a constant group from 0 to 9")
	}
	return func(s []byte) ([]byte, bool) {
		part, _ := re.Group(s, int(group.Value.I))
		return part, true
	}, nil
}

// replaceMatches returns the function of a replacer, or the error of making that.
func replaceMatches(r *text.Replacer, err error) (function, error) {
	return func(a []Value) (Value, error) {
		out, ok := r.Append(make([]byte, 0, len(a[0].S)), text.Bytes(a[0].S), schema.MaxTextBytes)
		if !ok {
			return Value{}, errLong("regexp_replace")
		}
		return Text(text.String(out)), nil
	}, err
}

// extractMatch returns the function of an extractor, or the error of making that.
func extractMatch(extract func([]byte) ([]byte, bool), err error) (function, error) {
	return func(a []Value) (Value, error) { return textOrNull(extract(text.Bytes(a[0].S))), nil }, err
}
