package scalar

import (
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
)

func (c *compiler) match(x *plan.Match) (test, error) {
	m, err := text.NewMatcher(x.Op, x.Pattern)
	if err != nil {
		return nil, err
	}
	v, err := c.value(x.X)
	if err != nil {
		return nil, err
	}
	return func(r Row) (Tri, error) {
		got, err := v(r)
		if err != nil || got.Null() {
			return Unknown, err
		}
		if err := stoppedBefore(r, &got); err != nil {
			return Unknown, err
		}
		return Truth(m.Match(text.Bytes(got.S))), nil
	}, nil
}
