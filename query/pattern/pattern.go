// Package pattern keeps costly regular expressions out of the start of the program.
package pattern

import (
	"regexp"
	"sync"
)

// Lazy compiles an expression at its first use. It is for those with Unicode classes, counted repeats or many alternatives, each of which
// would add up to a millisecond to every `muster query`.
func Lazy(expression string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) })
}
