package feed

import (
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/musterdb/muster/cluster/internal/durable"
	"github.com/musterdb/muster/storage/schema"
)

// A file that is due to go is thinned instead: its records move to a thinned file with their numbers, and thinned files are rewritten
// without the oldest transitions of the segments that take more than their share (shares.go). So each segment has all of its
// transitions from some number on, whatever the others do.
//
// A thinned file is durable before what it replaces is deleted, because the log may no longer have those transitions. What is dropped
// depends on the triggers, so it is no function of the log, and may differ between replicas.

const (
	minThinnedBytes = 64 << 10 // neighbours are joined up to this size, or that of a whole file
	// From this size of a file on, thinning runs beside the writer.
	backgroundBytes = 256 << 10
	// minBacklog is how much may wait to be thinned, if four files are less. Beyond that the writer waits.
	minBacklog = 1 << 20
	// maxUnsaved is how many bytes of new files a draft holds before it saves them.
	maxUnsaved = 4 << 20
)

// errOvertaken ends a draft whose sources have expired, or whose feed was closed.
var errOvertaken = errors.New("the feed has changed")

// KeepBySegment has the feed thin its oldest files from now on. Programs from before thinned files cannot open it then.
func (f *Feed) KeepBySegment() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.bySegment = true
}

// overdue returns how many of the oldest blocks are in files that must go for the whole ones to fit in some bytes.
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

// thinSoon thins what is due: at once where files are small, else beside the writer.
func (f *Feed) thinSoon() {
	if f.fileBytes < backgroundBytes {
		f.thin()
	} else if !f.thinningAside.Swap(true) {
		go func() {
			defer f.thinningAside.Store(false)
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

func (f *Feed) thin() {
	f.rewriting.Lock()
	defer f.rewriting.Unlock()
	for again := true; again; {
		d := f.beginDraft()
		if d == nil {
			return
		}
		err := d.run()
		f.mu.Lock()
		if err != nil && !errors.Is(err, errOvertaken) {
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

// draft is the thinned files of a feed while they are changed. It works under Feed.rewriting, and takes Feed.mu only to begin and save.
type draft struct {
	feed        *Feed
	losses      uint64 // of the feed when it began
	files       []*thinFile
	due         []block // to be thinned
	after       block   // the one behind them
	since       int64   // Feed.completeSince
	live        map[schema.SegmentID]bool
	unsent      Unsent
	unsentKnown bool

	changed bool
	unsaved int64 // bytes
}

// beginDraft returns nil if there is nothing to do.
func (f *Feed) beginDraft() *draft {
	f.mu.Lock()
	var d *draft
	switch {
	case f.closed || f.tail.address < f.retryAt:
	case f.mustThin() || f.claimed > f.cfg.Keep/2:
		d = f.newDraft(f.nextToThin())
	default:
		f.retryAt = 0
	}
	f.mu.Unlock()
	if d != nil && f.cfg.Unsent != nil {
		d.unsent, d.unsentKnown = f.cfg.Unsent()
	}
	return d
}

func (f *Feed) newDraft(blocks int) *draft {
	return &draft{
		feed: f, losses: f.losses, files: slices.Clone(f.thinned), due: slices.Clone(f.blocks[:blocks]), after: *f.block(blocks),
		since: f.completeSince, live: f.counts.segments(), unsentKnown: true,
	}
}

// nextToThin returns how many blocks make the next thinned file.
func (f *Feed) nextToThin() (n int) {
	for due := f.overdue(f.cfg.Keep / 2); n < due && (f.blocks[n].file-f.blocks[0].file < f.thinnedBytes()-f.fileBytes || f.blocks[n].file == f.blocks[0].file); {
		n++
	}
	return n
}

func (f *Feed) thinnedBytes() int64 { return max(f.fileBytes, minThinnedBytes) }

func (d *draft) run() error {
	err := d.thinDue()
	if err == nil {
		err = d.trim()
	}
	for i := 1; i < len(d.files) && err == nil; i++ {
		if d.files[i-1].blockBytes()+d.files[i].blockBytes() <= d.feed.thinnedBytes() {
			err = d.rewrite(i-1, i+1, nil)
			i--
		}
	}
	if err != nil || !d.changed {
		return err
	}
	return d.save()
}

// trim rewrites files until they are within their bound, or nothing more can be dropped.
func (d *draft) trim() error {
	for {
		file, drop := d.mostToGain()
		if file < 0 {
			return nil
		}
		before := d.files[file].blockBytes()
		if err := d.rewrite(file, file+1, drop); err != nil || len(drop) == 0 && d.files[file].blockBytes() >= before {
			return err
		}
	}
}

// writerFor returns a writer of the file at some place among the draft's.
func (d *draft) writerFor(place int, file *thinFile, drop map[schema.SegmentID]int64) *thinWriter {
	d.feed.generation++
	file.generation = d.feed.generation
	w := &thinWriter{live: d.live, drop: drop, alive: aliveAfter(d.files[:place])}
	w.begin(file)
	return w
}

// thinDue makes a file of the blocks that are due.
func (d *draft) thinDue() error {
	if len(d.due) == 0 {
		return nil
	}
	place := len(d.files)
	w := d.writerFor(place, &thinFile{from: d.due[0].address, to: d.after.address, first: d.due[0].first, end: d.after.first, since: d.since}, nil)
	var buffer []byte
	for i := range d.due {
		b := &d.due[i]
		records := b.records
		err := error(nil)
		if records == nil {
			records, err = readBlock(d.feed.path(b.file), b, &buffer)
		}
		if err == nil {
			err = w.addBlock(b, records, false)
		}
		if isDamage(err) {
			return errors.Join(errOvertaken, d.feed.damaged(b.address, err))
		} else if err != nil {
			return err
		}
	}
	return d.replace(place, place, w.finish())
}

// rewrite makes one file of those from one place up to another, without some bytes of some segments.
func (d *draft) rewrite(from, to int, drop map[schema.SegmentID]int64) error {
	first, last := d.files[from], d.files[to-1]
	w := d.writerFor(from, &thinFile{from: first.from, to: last.to, first: first.first, end: last.end, since: first.since}, drop)
	for _, t := range d.files[from:to] {
		if err := d.copyInto(w, t); err != nil {
			return err
		}
	}
	return d.replace(from, to, w.finish())
}

func (d *draft) copyInto(w *thinWriter, t *thinFile) (err error) {
	content := t.content
	if content == nil {
		content, err = os.ReadFile(d.feed.thinPath(t))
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
		d.feed.damagedThinned(t, err)
		return errOvertaken
	}
	return err
}

func (d *draft) replace(from, to int, t *thinFile) error {
	d.files = slices.Replace(d.files, from, to, t)
	d.changed = true
	d.unsaved += t.size
	if d.unsaved < maxUnsaved {
		return nil
	}
	return d.save()
}

// save writes the new files and gives them to the feed. It begins with the oldest, so that a crash leaves no file that lacks a deletion
// for the records of an older one.
func (d *draft) save() error {
	f := d.feed
	var written []*thinFile
	var err error
	for _, t := range d.files {
		if t.content != nil && f.cfg.Dir != "" && err == nil {
			written = append(written, t)
			err = f.writeThinned(t)
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if err == nil && (f.closed || f.losses != d.losses) {
		err = errOvertaken
	}
	for _, t := range written {
		if err == nil {
			t.content = nil
		} else if !slices.Contains(f.thinned, t) {
			_ = os.Remove(f.thinPath(t)) // or the next start does
		}
	}
	if err == nil {
		f.setThinned(slices.Clone(d.files))
		f.dropBlocks(len(d.due))
		d.due = nil
		d.unsaved = 0
	}
	return err
}

func (f *Feed) thinPath(t *thinFile) string { return filepath.Join(f.cfg.Dir, t.name()) }

// writeThinned also syncs the folders above the feed's, as a checkpoint does only where it has whole files.
func (f *Feed) writeThinned(t *thinFile) error {
	if !f.rooted {
		parent := filepath.Dir(f.cfg.Dir)
		if err := errors.Join(os.MkdirAll(f.cfg.Dir, 0o700), durable.Sync(parent), durable.Sync(filepath.Dir(parent))); err != nil {
			return err
		}
		f.rooted = true
	}
	return durable.ReplaceFile(f.thinPath(t), t.content)
}

// setThinned goes over to other files, and deletes those that are not among them.
func (f *Feed) setThinned(files []*thinFile) {
	for _, t := range f.thinned {
		if t.content == nil && !slices.Contains(files, t) {
			f.removeFile(f.thinPath(t))
		}
	}
	f.thinned = files
	f.gone = map[schema.SegmentID]expiry{}
	f.claimed = 0
	f.oldest = oldestStamp{}
	for _, t := range files {
		for s, p := range t.parts {
			f.claimed += p.bytes
			if p.gone.number > 0 {
				f.gone[s] = later(f.gone[s], p.gone)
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
