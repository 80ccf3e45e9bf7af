package scalar

import (
	"fmt"

	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// RegexpFunction is a call that makes a text by a regular expression. It is null if one of its arguments is.
type RegexpFunction struct {
	Args []plan.Expr // the first is the text, and the others are constants

	// One of these is set.
	Replacer  *text.Replacer
	Extractor *text.Regexp
}

// RegexpFunctionOf compiles a call of regexp_replace, or of PostgreSQL's substring by a pattern. It returns false for another call,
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
	case name == plan.NamedRegexpSubstring:
		f.Extractor, err = extractor(call)
	default:
		return f, false
	}
	return f, err == nil
}

func ownReplacer(x *plan.Call) (*text.Replacer, error) { return replacer(x, true, false) }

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

func extractor(x *plan.Call) (*text.Regexp, error) {
	re, err := text.NewRegexp(constText(x, 1), true)
	if err != nil {
		return nil, fmt.Errorf("substring: %w", err)
	}
	return re, nil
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

func regexpSubstring(x *plan.Call) (function, error) {
	re, err := extractor(x)
	return func(a []Value) (Value, error) { return textOrNull(re.Extract(text.Bytes(a[0].S))), nil }, err
}
