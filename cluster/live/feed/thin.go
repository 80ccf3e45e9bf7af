package feed

import (
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/musterdb/muster/cluster/internal/durable"
	"github.com/musterdb/muster/storage/schema"
)

// Thinning is the feed's compaction. The records of the oldest whole files move to a thinned file, and keep their numbers. Thinned
// files are then rewritten without the oldest transitions of the segments that take more than their share (shares.go). So each
// segment has all of its transitions from some number on, whatever the others do.
//
// A thinned file is durable before what it replaces is deleted, because the log may no longer have those transitions. What is dropped
// depends on the triggers, so it is no function of the log, and may differ between replicas.

const (
	minThinnedBytes = 64 << 10 // neighbours are joined up to this size, or that of a whole file
	// From this size of a file on, thinning runs in the background.
	backgroundBytes = 256 << 10
	// minBacklog is how much may wait to be thinned, if four files are less. Beyond that the writer waits.
	minBacklog = 1 << 20
	// maxUnsaved is how many bytes of new files a compaction holds before it saves them.
	maxUnsaved = 4 << 20
)

// errStale ends a compaction whose input files have expired, or whose feed was closed.
var errStale = errors.New("the feed has changed")

// KeepBySegment has the feed thin its oldest files from now on. Programs from before thinned files cannot open it then.
func (f *Feed) KeepBySegment() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.bySegment = true
}

// overdue returns how many of the oldest blocks must go, file by file, for the whole blocks to fit into some bytes. The newest file stays.
func (f *Feed) overdue(bytes int64) (n int) {
	for n < len(f.blocks) && f.blocks[n].file != f.blocks[len(f.blocks)-1].file && f.tail.address-f.blocks[n].file > bytes {
		n++
	}
	return n
}

func (f *Feed) mustThin() bool {
	return f.bySegment && !f.closed && f.tail.address >= f.retryAt && f.overdue(f.cfg.Keep/2) > 0
}

func (f *Feed) hasBacklog() bool {
	return f.bySegment && f.overdue(f.cfg.Keep/2+max(4*f.fileBytes, minBacklog)) > 0
}

// thinSoon thins what is due: at once where files are small, else in the background.
func (f *Feed) thinSoon() {
	if f.fileBytes < backgroundBytes {
		f.thin()
	} else if !f.thinningInBackground.Swap(true) {
		go func() {
			defer f.thinningInBackground.Store(false)
			f.thin()
		}()
	}
}

// clearBacklog makes the writer wait for thinning. If that fails, the oldest files expire, for the disk must stay bounded.
func (f *Feed) clearBacklog() {
	f.Tidy()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.hasBacklog() && !f.closed {
		f.expire(f.overdue(f.cfg.Keep / 2))
	}
}

// Tidy returns when the files that are due are thinned, and what was kept only for triggers that have sent it since is dropped. The
// feed does the first by itself, but after a failure only when it has grown by another file.
func (f *Feed) Tidy() {
	f.mu.Lock()
	f.retryAt = min(f.retryAt, f.tail.address)
	f.mu.Unlock()
	f.thin()
}

// thin runs compactions until nothing is due. After a failure the next one waits until the feed has grown by a file.
func (f *Feed) thin() {
	f.rewriting.Lock()
	defer f.rewriting.Unlock()
	for again := true; again; {
		c := f.beginCompaction()
		if c == nil {
			return
		}
		err := c.run()
		f.mu.Lock()
		if err != nil && !errors.Is(err, errStale) {
			if f.retryAt == 0 {
				f.cfg.Logger.Error("old transitions cannot be thinned; if that lasts, they expire for all segments", "dir", f.cfg.Dir, "err", err)
			}
			f.retryAt = f.tail.address + f.fileBytes
		} else {
			f.retryAt = 0
		}
		again = f.mustThin()
		f.mu.Unlock()
	}
}

// Undisturbed calls read while no file is thinned. The writer may have to wait for it.
func (f *Feed) Undisturbed(read func()) {
	f.rewriting.Lock()
	defer f.rewriting.Unlock()
	read()
}

// compaction is one run of thinning. It changes a private copy of the list of thinned files, which save then installs in the feed.
// It runs under Feed.rewriting, and takes Feed.mu only to begin and to save.
type compaction struct {
	feed        *Feed
	losses      uint64                    // Feed.losses when it began
	files       []*thinFile               // the thinned files as they will be
	due         []block                   // the whole blocks to be thinned
	after       block                     // the first that stays whole
	since       int64                     // Feed.completeSince
	live        map[schema.SegmentID]bool // the moves of other segments are dropped
	unsent      Unsent
	unsentKnown bool  // if not, everything counts as unsent
	changesFrom int64 // see Feed.changesKeptSince

	changed bool  // files differs from the feed's list
	unsaved int64 // bytes of new files that are only in memory
}

// beginCompaction returns nil if there is nothing to do.
func (f *Feed) beginCompaction() *compaction {
	f.mu.Lock()
	var c *compaction
	switch {
	case f.closed || f.tail.address < f.retryAt:
	case f.mustThin() || f.claimed > f.cfg.Keep/2:
		c = f.newCompaction(f.nextToThin())
	default:
		f.retryAt = 0
	}
	f.mu.Unlock()
	// The callback reads the catalog, so it runs without the feed's lock.
	if c != nil && f.cfg.Unsent != nil {
		c.unsent, c.unsentKnown = f.cfg.Unsent()
	}
	return c
}

func (f *Feed) newCompaction(blocks int) *compaction {
	return &compaction{
		feed: f, losses: f.losses, files: slices.Clone(f.thinned), due: slices.Clone(f.blocks[:blocks]), after: *f.block(blocks),
		since: f.completeSince, live: f.counts.segments(), unsentKnown: true, changesFrom: f.changesKeptSince(),
	}
}

// nextToThin returns how many blocks make the next thinned file: the oldest overdue file, and as many more as fit into thinnedBytes.
func (f *Feed) nextToThin() (n int) {
	due := f.overdue(f.cfg.Keep / 2)
	for ; n < due; n++ {
		offset := f.blocks[n].file - f.blocks[0].file
		if offset != 0 && offset >= f.thinnedBytes()-f.fileBytes {
			break
		}
	}
	return n
}

func (f *Feed) thinnedBytes() int64 { return max(f.fileBytes, minThinnedBytes) }

// run thins the due blocks, drops what exceeds the segments' shares, joins neighbours that have become small, and saves the result.
func (c *compaction) run() error {
	err := c.thinDue()
	if err == nil {
		err = c.trim()
	}
	for i := 1; i < len(c.files) && err == nil; i++ {
		if c.files[i-1].blockBytes()+c.files[i].blockBytes() <= c.feed.thinnedBytes() {
			err = c.rewrite(i-1, i+1, nil)
			i--
		}
	}
	if err != nil || !c.changed {
		return err
	}
	return c.save()
}

// trim rewrites files until they are within their bound, or nothing more can be dropped.
func (c *compaction) trim() error {
	for {
		file, drop := c.pickFile()
		if file < 0 {
			return nil
		}
		before := c.files[file].blockBytes()
		if err := c.rewrite(file, file+1, drop); err != nil || len(drop) == 0 && c.files[file].blockBytes() >= before {
			return err
		}
	}
}

// writerFor returns the writer of a new file, which will have the index place among the compaction's files.
func (c *compaction) writerFor(place int, file *thinFile, drop map[schema.SegmentID]int64) *thinWriter {
	c.feed.generation++
	file.generation = c.feed.generation
	w := &thinWriter{live: c.live, drop: drop, alive: aliveAfter(c.files[:place])}
	w.begin(file)
	return w
}

// thinDue makes a file of the blocks that are due.
func (c *compaction) thinDue() error {
	if len(c.due) == 0 {
		return nil
	}
	place := len(c.files)
	w := c.writerFor(place, &thinFile{from: c.due[0].address, to: c.after.address, first: c.due[0].first, end: c.after.first, since: c.since}, nil)
	var buffer []byte
	for i := range c.due {
		b := &c.due[i]
		records := b.records
		err := error(nil)
		if records == nil {
			records, err = readBlock(c.feed.path(b.file), b, &buffer)
		}
		if err == nil {
			err = w.addBlock(b, records, false)
		}
		if isDamage(err) {
			return errors.Join(errStale, c.feed.damaged(b.address, err))
		} else if err != nil {
			return err
		}
	}
	return c.replace(place, place, w.finish())
}

// rewrite replaces the files from one index up to another by one file, without the oldest drop[segment] bytes of each segment.
func (c *compaction) rewrite(from, to int, drop map[schema.SegmentID]int64) error {
	first, last := c.files[from], c.files[to-1]
	w := c.writerFor(from, &thinFile{from: first.from, to: last.to, first: first.first, end: last.end, since: first.since}, drop)
	for _, t := range c.files[from:to] {
		if err := c.copyInto(w, t); err != nil {
			return err
		}
	}
	return c.replace(from, to, w.finish())
}

// copyInto feeds the records of a thinned file to a writer. A damaged file expires.
func (c *compaction) copyInto(w *thinWriter, t *thinFile) (err error) {
	content := t.content
	if content == nil {
		content, err = os.ReadFile(c.feed.thinPath(t))
	}
	if err == nil && int64(len(content)) < t.blockBytes() {
		err = errDamaged
	}
	w.inherit(t)
	for i := 0; i < len(t.blocks) && err == nil; i++ {
		b := &t.blocks[i]
		var records []byte
		records, err = b.verify(content[b.address:b.end()])
		if err == nil {
			err = w.addBlock(b, records, true)
		}
	}
	if isDamage(err) {
		c.feed.damagedThinned(t, err)
		return errStale
	}
	return err
}

// replace puts a new file in the place of those from one index up to another. It saves early if the new files take too much memory.
func (c *compaction) replace(from, to int, t *thinFile) error {
	c.files = slices.Replace(c.files, from, to, t)
	c.changed = true
	c.unsaved += t.size
	if c.unsaved < maxUnsaved {
		return nil
	}
	return c.save()
}

// save writes the new files and installs them in the feed.
func (c *compaction) save() error {
	f := c.feed
	// The oldest file is written first. A newer one may omit a deletion because the older one no longer has the contact's records; after
	// a crash between the two, Erase would otherwise find records without their deletion.
	var written []*thinFile
	var err error
	for _, t := range c.files {
		if t.content != nil && f.cfg.Dir != "" && err == nil {
			written = append(written, t)
			err = f.writeThinned(t)
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	// If files have expired meanwhile, installing the copy would bring them back with a gap after them.
	if err == nil && (f.closed || f.losses != c.losses) {
		err = errStale
	}
	for _, t := range written {
		if err == nil {
			t.content = nil
		} else if !slices.Contains(f.thinned, t) {
			_ = os.Remove(f.thinPath(t)) // or the next start does
		}
	}
	if err == nil {
		// The new files are durable, so now the files that they replace may be deleted.
		f.setThinned(slices.Clone(c.files))
		f.dropBlocks(len(c.due))
		c.due = nil
		c.unsaved = 0
	}
	return err
}

func (f *Feed) thinPath(t *thinFile) string { return filepath.Join(f.cfg.Dir, t.name()) }

// writeThinned also syncs the folders above the feed's, as a checkpoint does only where it has whole files.
func (f *Feed) writeThinned(t *thinFile) error {
	if !f.dirSynced {
		parent := filepath.Dir(f.cfg.Dir)
		if err := errors.Join(os.MkdirAll(f.cfg.Dir, 0o700), durable.Sync(parent), durable.Sync(filepath.Dir(parent))); err != nil {
			return err
		}
		f.dirSynced = true
	}
	return durable.ReplaceFile(f.thinPath(t), t.content)
}

// setThinned installs a list of thinned files, deletes the files that are not in it, and recomputes what is derived from the list.
func (f *Feed) setThinned(files []*thinFile) {
	for _, t := range f.thinned {
		if t.content == nil && !slices.Contains(files, t) {
			f.removeFile(f.thinPath(t))
		}
	}
	f.thinned = files
	f.expired = map[schema.SegmentID]expiry{}
	f.claimed = 0
	f.oldest = oldestStamp{}
	for _, t := range files {
		for s, p := range t.parts {
			f.claimed += p.bytes
			if p.expired.number > 0 {
				f.expired[s] = later(f.expired[s], p.expired)
			}
		}
	}
}

// damagedThinned expires a file that cannot be read, and all older ones. One that was replaced since it was looked up is no loss.
func (f *Feed) damagedThinned(t *thinFile, why error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if i := slices.Index(f.thinned, t); i >= 0 && !f.closed {
		f.loseThinned(i, why)
	}
}

func (f *Feed) loseThinned(i int, why error) {
	f.cfg.Logger.Warn(lostFile, "file", f.thinPath(f.thinned[i]), "first_kept", f.thinned[i].end, "err", why)
	f.losses++
	f.setThinned(f.thinned[i+1:])
}
