package incremental

import (
	"math/bits"

	"github.com/musterdb/muster/engine/scalar"
)

// verdict is the value of a term for some contacts of a batch.
type verdict struct {
	round   uint64
	known   mask
	is      [4]mask // by scalar.Tri, with room that spares a check of bounds. Only false and true are read
	flipped [2]mask // the bits of false and true that were otherwise before the step

	failed, flippedFailed mask // see failure.go
}

func (v *verdict) knows(round uint64, contacts mask) bool {
	return (v.round^round)|contacts&^v.known == 0
}

func (v *verdict) set(t scalar.Tri, contacts mask) { v.is[t&3] |= contacts }

// verdict returns that of a term, in which at least the wanted contacts are known.
func (b *batch) verdict(term int32, wanted mask) *verdict {
	v := &b.verdicts[term]
	if !v.knows(b.round, wanted) {
		b.evaluate(term, wanted)
	}
	return v
}

func (b *batch) evaluate(term int32, wanted mask) {
	t, v := &b.net.terms[term], &b.verdicts[term]
	if v.round != b.round {
		*v = verdict{round: b.round}
	}
	wanted = (wanted | b.all&-mask(oneIf(t.frequent))) &^ v.known
	switch v.known |= wanted; {
	case t.measure != noMeasure:
		if tooLarge := b.testThreshold(&t.threshold, wanted, v); tooLarge != 0 {
			t.decide(b, tooLarge, v)
		}
	case t.attr != noAttr:
		b.testTexts(t, wanted, v)
	default:
		t.decide(b, wanted, v)
	}
	if inDoubt := wanted & b.doubted &^ v.failed; inDoubt != 0 && t.attr == noAttr && !b.hopeful {
		b.reconsider(term, inDoubt, v)
	}
}

// oneByOne decides by a test of each contact.
func oneByOne(t test) decide {
	return func(b *batch, contacts mask, v *verdict) {
		b.decode(contacts)
		for ; contacts != 0; contacts &= contacts - 1 { // an iterator would be allocated here
			c := b.contact(bits.TrailingZeros64(contacts))
			if truth := t(c); c.failed {
				b.fail(v, contacts&-contacts)
			} else {
				v.set(truth, contacts&-contacts)
			}
		}
	}
}
