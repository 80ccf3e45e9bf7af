package incremental

import (
	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/engine/internal/scan"
)

// mask has a bit for each contact of a batch.
type mask = uint64

const (
	batchRows = 64
	// batchBytes ends a batch early, for its contacts' cached events are all decoded at once. Those of one command come on top.
	batchBytes = 256 << 10
)

// batch evaluates a network for up to batchRows contacts of a shard, one term after the other. It reads what it is asked for, once.
// A term's value for all of them is a mask, and so a clause of a segment costs the same for one contact as for all.
type batch struct {
	site

	rows  []uint32 // ascending
	all   mask     // of those that are evaluated
	clock int64
	// What was remembered under another number is out of date.
	round  uint64 // counts moveTo
	visits uint64 // counts that and forgetEvents

	verdicts []verdict    // by term
	vectorOf []usedVector // by measure
	vectors  []*vector    // of which the first are used
	used     int
	texts    []readTexts // by place of the attribute
	holders  []mask      // by number of a text
	held     []int32     // the numbers that have holders

	histories [batchRows]eventcache.History
	decoded   mask
	erred     bool // some term or filter has met an error since this was reset

	failing mask // some term has failed for them
	doubted mask // some filter has
	doubts  int  // counts the events for which one has
	hopeful bool // such events pass

	one     contact
	finder  finder
	fetched int64 // the clock of the last step that read most tables

	// Scratch.
	codes    []uint32
	inside   [1]mask
	gathered [batchRows]int64
}

func oneIf(b bool) int {
	if b {
		return 1
	}
	return 0
}

// batch returns a batch of the site, to be released.
func (s *site) batch() *batch {
	b, ok := s.net.batches.Get().(*batch)
	if net := s.net; !ok {
		b = &batch{
			verdicts: make([]verdict, len(net.terms)), vectorOf: make([]usedVector, len(net.measures)),
			texts: make([]readTexts, len(net.attrs)), holders: make([]mask, firstNumber+len(net.numberByText)),
			finder: newFinder(net),
		}
		b.one = contact{batch: b, lists: make([]selected, len(net.termsBySelector)), joint: &jointScratch{}}
	}
	b.site = *s
	return b
}

// release forgets the site, because the runtime holds a pool for two collections, and with it the network of every change since.
func (b *batch) release() {
	pool := b.net.batches
	b.moveTo(nil, 0)
	b.site = site{}
	pool.Put(b)
}

// take goes to as many as it can of some rows, under a clock. The cache must have their events.
func (b *batch) take(rows []uint32, clock int64) {
	rows = rows[:min(len(rows), batchRows)]
	b.moveTo(rows[:b.index.Fetch(rows, batchBytes)], clock)
}

func (b *batch) moveTo(rows []uint32, clock int64) {
	for i := range scan.BitsOf(b.decoded) {
		b.histories[i].Shrink()
	}
	b.rows, b.all, b.decoded, b.failing, b.doubted = rows, 1<<len(rows)-1, 0, 0, 0
	b.setClock(clock)
}

// setClock forgets all but the contacts and their histories.
func (b *batch) setClock(clock int64) {
	b.clock = clock
	for _, number := range b.held {
		b.holders[number] = 0
	}
	b.round, b.visits, b.used, b.held = b.round+1, b.visits+1, 0, b.held[:0]
}

// forgetEvents forgets what was found in the histories: the terms that were read, and the measures of events.
func (b *batch) forgetEvents(read []reading) {
	for i := range read {
		b.verdicts[read[i].term].round = 0
	}
	for _, v := range b.vectors[:b.used] {
		if v.ofEvents {
			v.vectorState = vectorState{ofEvents: true}
		}
	}
	b.visits++
}

// decode has the histories of some contacts read.
func (b *batch) decode(contacts mask) {
	for i := range scan.BitsOf(contacts &^ b.decoded) {
		b.index.Read(b.rows[i], &b.histories[i])
	}
	b.decoded |= contacts
}
