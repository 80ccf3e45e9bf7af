package vector

import (
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// regexpCall compiles a function that makes a text by a regular expression; nil if the call is none.
func (c *compiler) regexpCall(x *plan.Call) operation {
	f, ok := scalar.RegexpFunctionOf(x)
	if !ok {
		return nil
	}
	loop := func(dst []byte, args []argument) ([]byte, outcome) {
		part, ok := f.Extract(args[0].text)
		return append(dst, part...), madeIf(ok)
	}
	if f.Replacer != nil {
		loop = func(dst []byte, args []argument) ([]byte, outcome) {
			dst, ok := f.Replacer.Append(dst, args[0].text, schema.MaxTextBytes)
			if !ok {
				return dst, tooLong
			}
			return dst, madeText
		}
	}
	c.noteCostly()
	return &textFunction{args: c.all(f.Args), mayTakeLong: true, append: loop}
}
