package incremental

import (
	"math/bits"

	"github.com/musterdb/muster/engine/scalar"
)

// verdict is the memoised result of a term for the contacts in known.
type verdict struct {
	epoch   uint64
	known   mask
	is      [4]mask // indexed by scalar.Tri, padded to avoid a bounds check; only false and true are read
	flipped [2]mask // the bits of false and true that the step changed

	failed, flippedFailed mask // see failure.go
}

func (v *verdict) knows(epoch uint64, contacts mask) bool {
	return (v.epoch^epoch)|contacts&^v.known == 0
}

func (v *verdict) set(t scalar.Tri, contacts mask) { v.is[t&3] |= contacts }

// verdict returns a term's result, evaluated at least for the wanted contacts.
func (b *batch) verdict(term int32, wanted mask) *verdict {
	v := &b.verdicts[term]
	if !v.knows(b.epoch, wanted) {
		b.evaluate(term, wanted)
	}
	return v
}

// evaluate computes a term for the wanted contacts that lack a result, or for the whole batch if its attribute is frequent.
func (b *batch) evaluate(term int32, wanted mask) {
	t := &b.net.terms[term]
	v := &b.verdicts[term]
	if v.epoch != b.epoch {
		*v = verdict{epoch: b.epoch}
	}
	wanted = (wanted | b.all&-mask(oneIf(t.frequent))) &^ v.known
	v.known |= wanted
	switch {
	case t.measure != noMeasure:
		if tooLarge := b.testThreshold(&t.threshold, wanted, v); tooLarge != 0 {
			t.decide(b, tooLarge, v)
		}
	case t.attr != noAttr:
		b.testTexts(t, wanted, v)
	default:
		t.decide(b, wanted, v)
	}
	inDoubt := wanted & b.filterFailed &^ v.failed
	if inDoubt != 0 && t.attr == noAttr && !b.optimistic {
		b.reconsider(term, inDoubt, v)
	}
}

// oneByOne adapts a test of one contact to a batch.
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
