package feed

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// adoptThinned finds the thinned files that lead up to the whole blocks of a checkpoint. They may be younger than it, and then stand for
// blocks that it still has. It lets these go, and cuts off what lies beyond it, which the log brings again.
func (f *Feed) adoptThinned(fromState []*thinFile) {
	found := append(f.readTables(), fromState...)
	for _, t := range found {
		f.generation = max(f.generation, t.generation)
	}
	files := newestChain(slices.DeleteFunc(found, func(t *thinFile) bool { return t.from >= f.tail.address }))
	if len(files) == 0 {
		return
	}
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

// newestChain returns the files from the last gap on, in their order, without those that a crash kept from being deleted.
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

// cutThinned ends the last thinned file where the tail begins.
func (f *Feed) cutThinned() {
	d := f.newDraft(0)
	place := len(d.files) - 1
	last := d.files[place]
	w := d.writerFor(place, &thinFile{from: last.from, to: f.tail.address, first: last.first, end: f.tail.first, since: last.since}, nil)
	if err := d.copyInto(w, last); err != nil {
		if i := slices.Index(f.thinned, last); i >= 0 {
			f.loseThinned(i, err)
		}
		return
	}
	for _, t := range w.tallies {
		if t.gone.number > f.tail.first {
			t.gone = expiry{f.tail.first, f.completeSince}
		}
	}
	d.files[place] = w.finish()
	if err := d.save(); err != nil { // it stays in memory until a later draft writes it
		f.cfg.Logger.Error("a file of transitions cannot be written", "dir", f.cfg.Dir, "err", err)
		f.setThinned(d.files)
	}
}
