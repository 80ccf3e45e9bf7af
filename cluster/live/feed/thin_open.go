package feed

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// adoptThinned is the part of Open that recovers the thinned files (thin.go). Compaction does not wait for checkpoints, so the files
// may be younger than the checkpoint: they may replace blocks that it still lists, and even reach beyond its end.
func (f *Feed) adoptThinned(fromState []*thinFile) {
	found := append(f.readTables(), fromState...)
	// Files that are not adopted count too, so that no new file gets the name of one.
	for _, t := range found {
		f.generation = max(f.generation, t.generation)
	}
	files := newestChain(slices.DeleteFunc(found, func(t *thinFile) bool { return t.from >= f.tail.address }))
	if len(files) == 0 {
		return
	}
	// The last file must end exactly where a whole block begins, or reach into the tail. Otherwise there is a gap, and none is of use.
	last := files[len(files)-1]
	covered := f.search(last.to)
	next := f.block(covered)
	beyond := last.to > f.tail.address && last.first <= f.tail.first && last.end >= f.tail.first
	if !beyond && (next.address != last.to || next.first != last.end) {
		f.cfg.Logger.Warn(lostFile, "dir", f.cfg.Dir, "first_kept", f.block(0).first, "err", "the thinned files do not lead up to the whole ones")
		return
	}
	f.bySegment = true
	f.dropBlocks(covered)
	f.setThinned(files)
	// The replay of the log appends the transitions beyond the checkpoint again, so they must not stay in the file.
	if beyond {
		f.cutThinned()
	}
}

// readTables returns the thinned files of the directory that can be read.
func (f *Feed) readTables() (files []*thinFile) {
	if f.cfg.Dir == "" {
		return nil
	}
	entries, _ := os.ReadDir(f.cfg.Dir) // removeStrays logs it
	for _, e := range entries {
		if !strings.HasSuffix(e.Name(), thinSuffix) {
			continue
		}
		path := filepath.Join(f.cfg.Dir, e.Name())
		t, err := readTableOf(path)
		if err == nil && t.name() != e.Name() {
			err = errDamaged
		}
		if err != nil {
			f.cfg.Logger.Warn(lostFile, "file", path, "err", err)
			continue
		}
		files = append(files, t)
	}
	return files
}

func readTableOf(path string) (*thinFile, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	return readTable(info.Size(), file.ReadAt)
}

// newestChain returns the newest run of files without a gap, oldest first. Of files that overlap, because a crash kept the replaced one
// from being deleted, the higher generation wins.
func newestChain(found []*thinFile) (chain []*thinFile) {
	slices.SortStableFunc(found, func(a, b *thinFile) int { return cmp.Compare(b.generation, a.generation) })
	for _, t := range found {
		if !slices.ContainsFunc(chain, func(newer *thinFile) bool { return t.from < newer.to && newer.from < t.to }) {
			chain = append(chain, t)
		}
	}
	slices.SortFunc(chain, func(a, b *thinFile) int { return cmp.Compare(a.from, b.from) })
	for i := len(chain) - 1; i > 0; i-- {
		if chain[i-1].to != chain[i].from || chain[i-1].end != chain[i].first {
			return chain[i:]
		}
	}
	return chain
}

// cutThinned rewrites the last thinned file so that it ends where the tail begins.
func (f *Feed) cutThinned() {
	c := f.newCompaction(0)
	place := len(c.files) - 1
	last := c.files[place]
	w := c.writerFor(place, &thinFile{from: last.from, to: f.tail.address, first: last.first, end: f.tail.first, since: last.since}, nil)
	if err := c.copyInto(w, last); err != nil {
		if i := slices.Index(f.thinned, last); i >= 0 {
			f.loseThinned(i, err)
		}
		return
	}
	// No segment can have lost more than the feed now has.
	for _, t := range w.builders {
		if t.expired.number > f.tail.first {
			t.expired = expiry{f.tail.first, f.completeSince}
		}
	}
	c.files[place] = w.finish()
	if err := c.save(); err != nil { // it stays in memory until a later compaction writes it
		f.cfg.Logger.Error("a file of transitions cannot be written", "dir", f.cfg.Dir, "err", err)
		f.setThinned(c.files)
	}
}
