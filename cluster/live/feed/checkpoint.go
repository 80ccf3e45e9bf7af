package feed

import (
	"bytes"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

const (
	stateName    = "MUSTFED"
	stateVersion = 3 // a feed writes the oldest version that holds its state
	// Bounds on what a state may claim.
	maxRecordsBytes = 16 << 20
	maxAddress      = 1 << 60
)

// Checkpoint is a snapshot of a feed's state, for an image of its group.
type Checkpoint struct {
	feed *Feed
	contents
	counts  counts
	thinned [][]byte // the files that are in memory
}

// Checkpoint returns the feed as it is now. It copies headers only.
func (f *Feed) Checkpoint() *Checkpoint {
	f.mu.Lock()
	defer f.mu.Unlock()
	c := &Checkpoint{feed: f, contents: f.contents, counts: f.counts.clone()}
	c.blocks = slices.Clone(c.blocks)
	for _, t := range f.thinned {
		if t.content != nil {
			c.thinned = append(c.thinned, t.content)
		}
	}
	return c
}

// Sync makes the files durable up to the checkpoint. After an error State is still safe to store: what the files turn out
// to lack expires.
func (c *Checkpoint) Sync() error {
	f := c.feed
	f.mu.Lock()
	files := c.files(f.synced)
	f.mu.Unlock()
	if len(files) == 0 {
		return nil
	}
	var paths []string
	for _, file := range files {
		paths = append(paths, f.path(file))
	}
	parent := filepath.Dir(f.cfg.Dir) // may be as new as the feed's own directory
	for _, path := range append(paths, f.cfg.Dir, parent, filepath.Dir(parent)) {
		if err := syncPath(path); err != nil {
			return fmt.Errorf("sync transitions: %w", err)
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	// Only now may later checkpoints skip these files.
	f.synced = max(f.synced, c.block(c.written()).address)
	return nil
}

// State returns what Open needs beside the files. It includes the blocks that are in no file, and has no checksum of its own.
func (c *Checkpoint) State() []byte {
	version := byte(1)
	if c.importedSince != nil {
		version = stateVersion
	} else if len(c.thinned)+len(c.branches) > 0 {
		version = 2
	}
	e := &section.Encoder{B: append([]byte(stateName), '0'+version)}
	e.Int(c.completeSince)
	e.Bool(c.erasable)
	e.Uint(uint64(c.block(0).file))
	e.Uint(uint64(c.block(0).address - c.block(0).file))
	e.Uint(uint64(c.written()))
	e.Uint(uint64(len(c.blocks)))
	for i := range len(c.blocks) + 1 {
		b := c.block(i)
		e.Bool(b.file == b.address)
		e.Uint(b.first)
		e.Fixed64(b.hash)
		e.Int(b.newest)
		e.Uint(uint64(b.size))
		e.B = append(e.B, b.records...)
	}
	c.counts.encode(e)
	if version > 1 {
		encodeBranches(e, c.branches)
		e.Uint(uint64(len(c.thinned)))
		for _, content := range c.thinned {
			e.Bytes(content)
		}
	}
	if version > 2 {
		c.encodeImported(e)
	}
	return e.B
}

// restore loads the bytes of Checkpoint.State into a new feed. It returns the thinned files that are embedded in them.
func (f *Feed) restore(state []byte) (thinned []*thinFile, _ error) {
	head := make([]byte, len(stateName)+1)
	d := section.NewDecoder(state[copy(head, state):])
	version, err := replica.HeadVersion(head, stateName, stateVersion)
	if err == nil {
		f.completeSince = d.Int()
		f.erasable = d.Bool()
		f.decodeBlocks(d)
		f.counts.decode(d)
		if version > 1 {
			f.branches = decodeBranches(d)
			thinned = decodeThinned(d)
		}
		if version > 2 {
			f.decodeImported(d)
		}
		err = d.End()
	}
	if err != nil {
		return nil, fmt.Errorf("read the state of a feed: %w", err)
	}
	return thinned, nil
}

func decodeThinned(d *section.Decoder) (files []*thinFile) {
	for range d.Count(d.Left()) {
		content := bytes.Clone(d.Bytes(maxThinnedSize))
		t, err := readTable(int64(len(content)), bytes.NewReader(content).ReadAt)
		if err != nil {
			d.Fail("a thinned file: %w", err)
			return nil
		}
		t.content = content
		files = append(files, t)
	}
	return files
}

// decodeBlocks reads the index of blocks, and the records of those that are in no file. The last block is the tail.
func (f *Feed) decodeBlocks(d *section.Decoder) {
	file := int64(d.Count(maxAddress))
	address := file + int64(d.Count(maxFileBytes))
	written := d.Count(d.Left())
	full := d.Count(d.Left())
	var record Record
	for i := 0; i <= full && d.Err() == nil; i++ {
		if d.Bool() {
			file = address
		}
		b := block{file: file, address: address, first: d.Uint(), hash: d.Fixed64(), newest: d.Int(), size: d.Count(maxRecordsBytes)}
		if i >= min(written, full) {
			b.records = bytes.Clone(d.Raw(b.size))
		}
		// Decoding validates the records in memory, and leaves f.end at the end of the tail.
		f.end = b.start()
		for f.end.offset < len(b.records) && d.Err() == nil {
			if err := f.end.decode(b.records, &record); err != nil {
				d.Fail("block %d: %w", i, err)
			}
		}
		f.tail = b
		address = b.end()
		if i < full {
			f.blocks = append(f.blocks, b)
		}
	}
}

func (c *counts) encode(e *section.Encoder) {
	e.Int(c.day)
	moved := c.moved()
	e.Uint(uint64(len(moved)))
	for _, s := range moved {
		d := c.current(s)
		e.Uint(uint64(s))
		e.Uint(d.Entered)
		e.Uint(d.Left)
	}
	e.Uint(uint64(len(c.past)))
	for _, s := range slices.Sorted(maps.Keys(c.past)) {
		e.Uint(uint64(s))
		e.Uint(uint64(c.past[s].n))
		e.Bytes(c.past[s].encoded)
	}
}

func (c *counts) decode(d *section.Decoder) {
	c.day = d.Int()
	for range d.Count(d.Left()) {
		s := schema.SegmentID(d.Uint32())
		c.increase(transition.MoveOf(s, true), d.Uint())
		c.increase(transition.MoveOf(s, false), d.Uint())
	}
	for range d.Count(d.Left()) {
		s := schema.SegmentID(d.Uint32())
		c.past[s] = pastDays{d.Count(KeptDays), bytes.Clone(d.Bytes(d.Left()))}
	}
}
