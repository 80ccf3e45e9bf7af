package sequence

import (
	"cmp"
	"math/bits"
	"slices"
)

// keyOf is an event of a step that is compared by key.
type keyOf struct {
	key   uint64
	event uint32
	bit   uint32
}

// keyed is the memory of matching key by key.
type keyed struct {
	keys   []keyOf
	free   []uint32 // the events of other steps
	events []Event
	steps  []uint32 // scratch of dropIncomplete
}

// matchByKey matches the events of each key on their own, with those of the steps that have none. It is done unless
// two values have one key.
func (m *Matcher) matchByKey(p *Pattern, events []Event, judge Judge) (done, ok bool, err error) {
	k := &m.keyed
	nulls := k.collect(p, events, judge)
	if nulls && bits.OnesCount32(p.byKey&p.need) == 1 { // equal to nothing: none of the steps with NOT
		if ok, err := m.withKey(p, events, k.nullRun(p, events, judge)); ok || err != nil {
			return true, ok, err
		}
	}
	for lo := 0; lo < len(k.keys); {
		hi, union := lo, uint32(0)
		for hi < len(k.keys) && k.keys[hi].key == k.keys[lo].key {
			union |= k.keys[hi].bit
			hi++
		}
		run := k.keys[lo:hi]
		lo = hi
		if need := p.byKey & p.need; union&need != need {
			continue
		}
		if !sameKeys(run, events, judge) {
			return false, false, nil
		}
		if ok, err := m.withKey(p, events, run); ok || err != nil {
			return true, ok, err
		}
	}
	return true, false, nil
}

// collect lists the keys of the events in their order, and says whether a positive step's event has none.
func (k *keyed) collect(p *Pattern, events []Event, judge Judge) (nulls bool) {
	k.keys, k.free = k.keys[:0], k.free[:0]
	for i := range events {
		e := &events[i]
		if e.Fits&(p.need|p.absents)&^p.byKey != 0 || p.adjacent {
			k.free = append(k.free, uint32(i))
		}
		for left := e.Fits & p.byKey; left != 0; left &= left - 1 {
			bit := left & -left
			key, ok := judge.Key(stepOf(bit), e)
			if ok {
				k.keys = append(k.keys, keyOf{key, uint32(i), bit})
			} else {
				nulls = nulls || bit&p.need != 0
			}
		}
	}
	k.dropIncomplete(p.byKey & p.need)
	slices.SortFunc(k.keys, func(a, b keyOf) int { return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.event, b.event)) })
	return nulls
}

// dropIncomplete spares sorting most keys that lack one of the needed steps. Keys with one hash pool their steps, so a key keeps all
// its events or none, and none that has all steps is dropped.
func (k *keyed) dropIncomplete(need uint32) {
	if bits.OnesCount32(need) < 2 {
		return
	}
	hashBits := min(bits.Len(uint(len(k.keys)))+1, 16)
	hash := func(key uint64) uint64 { return key * 0x9E3779B97F4A7C15 >> (64 - hashBits) }
	k.steps = append(k.steps[:0], make([]uint32, 1<<hashBits)...)
	for _, x := range k.keys {
		k.steps[hash(x.key)] |= x.bit
	}
	k.keys = slices.DeleteFunc(k.keys, func(x keyOf) bool { return k.steps[hash(x.key)]&need != need })
}

// nullRun lists the events of positive steps without a key.
func (k *keyed) nullRun(p *Pattern, events []Event, judge Judge) (run []keyOf) {
	for i := range events {
		for left := events[i].Fits & p.byKey & p.need; left != 0; left &= left - 1 {
			if _, ok := judge.Key(stepOf(left&-left), &events[i]); !ok {
				run = append(run, keyOf{0, uint32(i), left & -left})
			}
		}
	}
	return run
}

func sameKeys(run []keyOf, events []Event, judge Judge) bool {
	first := &run[0]
	for i := range run[1:] {
		x := &run[1+i]
		if !judge.SameKey(stepOf(first.bit), &events[first.event], stepOf(x.bit), &events[x.event]) {
			return false
		}
	}
	return true
}

// withKey matches the events of a run, which are in order, together with those of steps that are not compared.
func (m *Matcher) withKey(p *Pattern, events []Event, run []keyOf) (bool, error) {
	k := &m.keyed
	if err := m.spend(len(k.free) + len(run)); err != nil {
		return false, err
	}
	k.events = k.events[:0]
	free := k.free
	for len(free) > 0 || len(run) > 0 {
		var i uint32
		if len(run) == 0 || len(free) > 0 && free[0] < run[0].event {
			i = free[0]
		} else {
			i = run[0].event
		}
		e := events[i]
		e.Fits &^= p.byKey
		if len(free) > 0 && free[0] == i {
			free = free[1:]
		}
		for len(run) > 0 && run[0].event == i {
			e.Fits |= run[0].bit
			run = run[1:]
		}
		k.events = append(k.events, e)
	}
	return m.free(p, k.events, 0)
}
