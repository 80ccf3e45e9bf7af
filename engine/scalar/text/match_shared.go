package text

import (
	"runtime"
	"strings"
	"sync"
	"weak"

	"github.com/musterdb/muster/query/plan"
)

type matcherKey struct {
	op      plan.MatchOp
	pattern string
}

// sharedMatchers maps a matcherKey to a weak.Pointer[Matcher]. It needs no bound, since it keeps no matcher alive.
var sharedMatchers sync.Map

// SharedMatcher is NewMatcher, but returns an equal matcher if one is still in memory. So the shards of a statement build one automaton
// between them.
func SharedMatcher(op plan.MatchOp, pattern string) (*Matcher, error) {
	key := matcherKey{op, strings.Clone(pattern)} // the pattern may point into a long statement
	if known, ok := sharedMatchers.Load(key); ok {
		if m := known.(weak.Pointer[Matcher]).Value(); m != nil {
			return m, nil
		}
	}
	m, err := NewMatcher(op, key.pattern)
	if err != nil {
		return nil, err
	}
	pointer := weak.Make(m)
	sharedMatchers.Store(key, pointer)
	runtime.AddCleanup(m, func(key matcherKey) { sharedMatchers.CompareAndDelete(key, pointer) }, key)
	return m, nil
}
