package incremental

import (
	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/engine/internal/scan"
)

// mask has a bit for each contact of a batch.
type mask = uint64

const (
	batchRows = 64
	// batchBytes ends a batch early, because all its contacts' cached events are decoded at once. The current command's
	// events are extra.
	batchBytes = 256 << 10
)

// batch evaluates a network for up to batchRows contacts of a shard. Terms are evaluated lazily and memoised. A term's
// result for all contacts is one bit mask, so combining terms costs the same for 64 contacts as for one.
type batch struct {
	shardContext

	rows  []uint32 // ascending
	all   mask     // the contacts to evaluate
	clock int64
	// Memoised results are valid only for the epoch in which they were computed.
	epoch      uint64 // advances when the contacts or the clock change
	eventEpoch uint64 // advances with epoch, and when events are added

	verdicts    []verdict    // by term
	vectorOf    []usedVector // by measure
	vectors     []*vector    // a pool; the first used are in use
	used        int
	texts       []readTexts // by attribute index
	holders     []mask      // by text id: the contacts that have the text
	usedHolders []int32     // the entries of holders to clear

	histories [batchRows]eventcache.History
	decoded   mask
	sawError  bool // a term or filter has failed since this was reset

	failing      mask // contacts for which a term has failed
	filterFailed mask // contacts for which an event filter has failed
	filterErrors int  // the number of such events
	optimistic   bool // events whose filter fails count as matching

	current      contact
	finder       finder
	prefetchedAt int64 // the clock of the last call of prefetchTables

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

// batch takes a batch from the network's pool. The caller must release it.
func (s *shardContext) batch() *batch {
	b, ok := s.net.batches.Get().(*batch)
	if net := s.net; !ok {
		b = &batch{
			verdicts: make([]verdict, len(net.terms)),
			vectorOf: make([]usedVector, len(net.measures)),
			texts:    make([]readTexts, len(net.attrs)),
			holders:  make([]mask, firstTextID+len(net.textIDByText)),
			finder:   newFinder(net),
		}
		b.current = contact{batch: b, lists: make([]selected, len(net.termsBySelector)), joint: &jointScratch{}}
	}
	b.shardContext = *s
	return b
}

// release returns the batch to its pool. It drops the shard context, because a pool survives two garbage collections and
// would keep obsolete networks alive.
func (b *batch) release() {
	pool := b.net.batches
	b.moveTo(nil, 0)
	b.shardContext = shardContext{}
	pool.Put(b)
}

// load moves to the longest prefix of rows that fits a batch. Their events must be in the cache.
func (b *batch) load(rows []uint32, clock int64) {
	rows = rows[:min(len(rows), batchRows)]
	b.moveTo(rows[:b.index.Fetch(rows, batchBytes)], clock)
}

func (b *batch) moveTo(rows []uint32, clock int64) {
	for i := range scan.BitsOf(b.decoded) {
		b.histories[i].Shrink()
	}
	b.rows = rows
	b.all = 1<<len(rows) - 1
	b.decoded = 0
	b.failing = 0
	b.filterFailed = 0
	b.setClock(clock)
}

// setClock invalidates all memoised results. Decoded histories stay.
func (b *batch) setClock(clock int64) {
	b.clock = clock
	for _, number := range b.usedHolders {
		b.holders[number] = 0
	}
	b.epoch = b.epoch + 1
	b.eventEpoch = b.eventEpoch + 1
	b.used = 0
	b.usedHolders = b.usedHolders[:0]
}

// invalidateEvents invalidates the given terms and all measures of events, after events were added.
func (b *batch) invalidateEvents(read []reading) {
	for i := range read {
		b.verdicts[read[i].term].epoch = 0
	}
	for _, v := range b.vectors[:b.used] {
		if v.ofEvents {
			v.vectorState = vectorState{ofEvents: true}
		}
	}
	b.eventEpoch++
}

// decode decodes the contacts' events from the cache, unless that is done.
func (b *batch) decode(contacts mask) {
	for i := range scan.BitsOf(contacts &^ b.decoded) {
		b.index.Read(b.rows[i], &b.histories[i])
	}
	b.decoded |= contacts
}
