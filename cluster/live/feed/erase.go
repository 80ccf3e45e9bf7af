package feed

import (
	"bytes"
	"errors"
	"maps"
	"math"
	"os"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/schema"
)

// maxSpared bounds the erased ids that are kept in memory for readers.
const maxSpared = 1 << 16

// erasedIDs are the "spared" ids: those that an open reader had yet to read when they were erased. An erasure follows its delete within
// milliseconds, so without them hardly any watcher would learn who has left. They are in memory only, in no file and no image.
type erasedIDs struct {
	ids    map[uint64][]byte // by the number of the record; never changed
	before uint64            // all numbers are smaller
}

// HashID returns what names a contact to Erase, so that the command of an erasure does not hold the id.
func HashID(id []byte) uint64 { return xxh3.Hash(id) }

// Erase overwrites the ids in all records of the deleted contacts that have one of some HashIDs. Numbers, sizes and hashes stay, so older
// checkpoints still fit the files. A file that cannot be rewritten expires; the error says that one could not be removed either.
func (f *Feed) Erase(idHashes []uint64) error {
	f.rewriting.Lock()
	defer f.rewriting.Unlock()
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.erasable || f.closed {
		return nil
	}
	e := eraser{idHashes: slices.Sorted(slices.Values(idHashes)), deleted: map[uint32]bool{}, named: map[uint32]bool{}, spared: map[uint64][]byte{}, spareFrom: math.MaxInt64}
	for r := range f.readers {
		e.spareFrom = min(e.spareFrom, r.address)
	}
	// The newest records come first, because a record is erased only if a later one says that its row was deleted.
	f.eraseBlocks(&e)
	f.eraseThinned(&e)
	// Each open reader gets the spared ids, beside those of earlier erasures that it has not passed yet.
	for r := range f.readers {
		ids := e.spared
		if n := len(r.erased.ids); n > 0 && n+len(ids) <= maxSpared {
			ids = maps.Clone(ids)
			maps.Copy(ids, r.erased.ids)
		}
		r.erased = erasedIDs{ids, f.end.number}
	}
	f.publish() // readers that have nothing left to read let go of the ids
	// Stray files may have the ids too, and the renames are durable only once the directory is synced.
	if f.cfg.Dir != "" {
		if err := errors.Join(f.removeStrays(), syncPath(f.cfg.Dir)); err != nil {
			return err
		}
	}
	return nil
}

// Clear expires all transitions; the numbers go on. It is for when the last live segment has gone: from then on the feed does
// not hear of deleted contacts, so Erase could not find their ids. For later segments the feed is complete again.
func (f *Feed) Clear() {
	f.rewriting.Lock()
	defer f.rewriting.Unlock()
	f.mu.Lock()
	defer f.mu.Unlock()
	// An empty feed is cleared like any other: in a replay it may be empty only because the first run has removed its files.
	if f.closed {
		return
	}
	f.expireThinned()
	f.dropBlocks(len(f.blocks))
	f.tail = block{file: f.tail.end(), address: f.tail.end(), first: f.end.number, hash: f.end.hash, newest: math.MinInt64}
	f.end = f.tail.start()
	f.completeSince = math.MinInt64
	f.importedSince = nil
	f.erasable = true // the next Erase makes sure that the files are gone
	f.publish()
}

// eraseBlocks erases in the whole blocks, from the newest to the oldest: first those in memory, then file by file.
func (f *Feed) eraseBlocks(e *eraser) {
	written := f.written()
	for i := len(f.blocks); i >= written; i-- {
		b := f.block(i)
		b.records = bytes.Clone(b.records) // readers and checkpoints hold the old bytes
		_, _ = e.erase(b, b.records)       // records in memory were made or checked here
	}
	for end := written; end > 0; {
		begin := f.search(f.blocks[end-1].file)
		if err := e.eraseFile(f.path(f.blocks[begin].file), f.blocks[begin:end]); err != nil {
			f.lose(end-1, err)
			return
		}
		end = begin
	}
}

// eraseThinned continues in the thinned files, which are older than all whole blocks.
func (f *Feed) eraseThinned(e *eraser) {
	e.decoder.thinned = true
	if e.spareFrom < f.block(0).address { // addresses in thinned files are not those of the feed
		e.spareFrom = 0
	} else {
		e.spareFrom = math.MaxInt64
	}
	for i, t := range slices.Backward(f.thinned) {
		var err error
		switch {
		case len(t.blocks) == 0:
		case t.content == nil:
			err = e.eraseFile(f.thinPath(t), t.blocks)
		default:
			t.content = bytes.Clone(t.content)
			_, err = e.eraseIn(t.content, t.blocks)
		}
		if err != nil {
			f.loseThinned(i, err)
			return
		}
	}
}

// eraseFile replaces the file of some blocks, if it has an id to erase.
func (e *eraser) eraseFile(path string, blocks []block) error {
	stored, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if changed, err := e.eraseIn(stored, blocks); !changed || err != nil {
		return err
	}
	if err := writeSynced(path+".tmp", stored); err != nil {
		return err
	}
	return os.Rename(path+".tmp", path)
}

// eraseIn overwrites ids in the bytes of a file.
func (e *eraser) eraseIn(stored []byte, blocks []block) (changed bool, _ error) {
	file := blocks[0].file
	if int64(len(stored)) < blocks[len(blocks)-1].end()-file {
		return false, errDamaged
	}
	// The file may begin with blocks that have expired. They are not decoded any more, so they are zeroed whole.
	expired := stored[:blocks[0].address-file]
	clear(expired)
	changed = len(expired) > 0
	for _, b := range slices.Backward(blocks) {
		place := stored[b.address-file : b.end()-file]
		records, err := b.verify(place)
		if err != nil {
			return false, err
		}
		erased, err := e.erase(&b, records)
		if err != nil {
			return false, err
		}
		if erased {
			copy(place, b.header(records))
			changed = true
		}
	}
	return changed, nil
}

// eraser overwrites the ids of deleted contacts. It must be given the blocks newest first: a record belongs to a deleted contact if a
// later record deletes its row. A new contact with the same id keeps its records.
type eraser struct {
	idHashes  []uint64        // ascending
	deleted   map[uint32]bool // rows
	named     map[uint32]bool // rows whose next deletion is of one of idHashes
	spared    map[uint64][]byte
	spareFrom int64 // the address of the slowest reader
	decoder   decoder
	record    Record
	found     []foundID
}

// foundID is the id of a record.
type foundID struct {
	id, event      []byte // alias the block
	offset         int    // of the record's head
	number         uint64
	row            uint32
	deleted, moved bool
	table          schema.SegmentID // see tableOfChange
}

// erase overwrites ids in the records of a block, and says whether there were any.
func (e *eraser) erase(b *block, records []byte) (erased bool, err error) {
	// Records can be decoded only forwards, and must be judged backwards. So they are listed first.
	e.found = e.found[:0]
	for at, r := b.start(), &e.record; at.offset < len(records); {
		offset := headOf(records, at.offset)
		if err := e.decoder.decode(&at, records, r); err != nil {
			return false, err
		}
		e.found = append(e.found, foundID{r.ID, r.Event, offset, r.Number, r.Row, r.Deleted, len(r.Moves) > 0, tableOfChange(r)})
	}
	for _, r := range slices.Backward(e.found) {
		if r.deleted {
			e.deleted[r.row] = true
			e.named[r.row] = e.names(r.id)
		}
		// A change of rows has no id, but it has the time of an event.
		if r.table > schema.DeletionsFeed && e.named[r.row] {
			clear(r.event)
			erased = true
		}
		if len(r.id) == 0 || !e.deleted[r.row] || !e.names(r.id) {
			continue
		}
		// Nobody waits to hear of a deleted contact's event, so its id is not spared.
		if r.moved && r.event == nil && b.address >= e.spareFrom && len(e.spared) < maxSpared {
			e.spared[r.number] = bytes.Clone(r.id)
		}
		clear(r.id)
		// The reference to an event has hashes of its values. That of a deletion has only the key, which consumers need.
		if r.table != schema.DeletionsFeed {
			clear(r.event)
		}
		records[r.offset] |= flagErased
		erased = true
	}
	return erased, nil
}

// names says whether an id is one of those to be erased.
func (e *eraser) names(id []byte) bool {
	_, found := slices.BinarySearch(e.idHashes, HashID(id))
	return found && len(id) > 0
}
