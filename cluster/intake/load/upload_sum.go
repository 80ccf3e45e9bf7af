package load

import (
	"math/big"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Summed names a property of events that the dry run of an upload adds up, over all rows that fit.
type Summed struct {
	Property string
	// Per may name another property, such as the number of an order. Of a contact's rows that share its value, the first with a number counts.
	Per string
}

// maxSummedGroups bounds the memory for Summed.Per to about 40 MiB. A file with more has no sum.
const maxSummedGroups = 1 << 21

// floatDecimals is how many decimals a sum of FLOAT values has.
const floatDecimals = 2

// sum adds exactly, whatever the scales of the batches. A nil sum does nothing.
type sum struct {
	Summed
	total     big.Rat
	decimals  int
	hasValues bool
	isUnknown bool // a value was no number, or there were too many groups
	counted   map[uint64]struct{}
}

func (s *sum) add(p *write.MappingPlan, res *ingest.Result) {
	track, isOfEvents := res.Part.(*change.Track)
	if s == nil || s.isUnknown || !isOfEvents {
		return
	}
	values, groups := propertyIn(track, p, s.Property), propertyIn(track, p, s.Per)
	contactAt := codedAt(&track.IDs, track.Codes)
	var key []byte
	for row := 0; values != nil && row < res.Rows && !s.isUnknown; row++ {
		if !hasValue(values, row) {
			continue
		}
		if groups != nil && hasValue(groups, row) {
			key = append(append(key[:0], contactAt(row)...), 0)
			key = scalar.AppendText(key, groups.Value(row))
			if !s.isFirstOf(xxh3.Hash(key)) {
				continue
			}
		}
		s.addValue(values.Value(row))
	}
}

func hasValue(c *change.Column, row int) bool {
	return c.Op(row) != change.OpSkip && c.Op(row) != change.OpNull
}

// propertyIn returns nil if the rows do not have it.
func propertyIn(track *change.Track, p *write.MappingPlan, name string) *change.Column {
	for _, a := range p.Props {
		at := slices.IndexFunc(track.Props, func(c change.Column) bool { return c.ID == uint32(a.Prop.ID) })
		if a.Prop.Name == name && at >= 0 {
			return &track.Props[at]
		}
	}
	return nil
}

func (s *sum) isFirstOf(group uint64) bool {
	before := len(s.counted)
	s.counted[group] = struct{}{}
	s.isUnknown = len(s.counted) > maxSummedGroups
	return len(s.counted) > before
}

func (s *sum) addValue(v schema.Value) {
	var number big.Rat
	switch v.Kind {
	case schema.KindInt:
		number.SetInt64(v.I)
	case schema.KindDecimal:
		number.SetFrac(big.NewInt(v.I), new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(v.Scale)), nil))
		s.decimals = max(s.decimals, int(v.Scale))
	case schema.KindFloat:
		s.isUnknown = s.isUnknown || number.SetFloat64(v.F) == nil
		s.decimals = max(s.decimals, floatDecimals)
	default:
		s.isUnknown = true
	}
	s.hasValues = true
	s.total.Add(&s.total, &number)
}

// text is empty if there is no sum.
func (s *sum) text() string {
	if s == nil || s.isUnknown || !s.hasValues {
		return ""
	}
	return s.total.FloatString(s.decimals)
}
