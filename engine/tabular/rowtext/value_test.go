package rowtext

import (
	"math"
	"testing"

	"github.com/musterdb/muster/storage/schema"
)

func TestAppendJSONValue(t *testing.T) {
	for want, v := range map[string]schema.Value{
		`null`:                       {Kind: schema.KindFloat, F: math.Inf(1)},
		`true`:                       {Kind: schema.KindBool, I: 1},
		`-7`:                         {Kind: schema.KindInt, I: -7},
		`0.25`:                       {Kind: schema.KindFloat, F: 0.25},
		`-12.50`:                     {Kind: schema.KindDecimal, I: -1250, Scale: 2},
		`"a\"\n"`:                    {Kind: schema.KindText, S: "a\"\n"},
		`["a","b"]`:                  {Kind: schema.KindSet, Set: []string{"a", "b"}},
		`"1969-12-31"`:               {Kind: schema.KindDate, I: -1},
		`"1970-01-01T00:00:01.500Z"`: {Kind: schema.KindTimestamp, I: 1500},
	} {
		if got := string(AppendJSONValue(nil, v)); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}
