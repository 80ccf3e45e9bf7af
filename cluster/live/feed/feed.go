package feed

import (
	"log/slog"
	"math"
	"os"
	"sync"
	"sync/atomic"
	"time"
	"weak"

	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// DefaultKeep is Config.Keep where that is 0. A feed in memory keeps an eighth of it.
const DefaultKeep = 64 << 20

const (
	maxBlockBytes = 16 << 10 // a block ends with the record that reaches this size
	minFileBytes  = 256
	maxFileBytes  = 4 << 20
	filesPerFeed  = 16 // or more, of maxFileBytes
)

// Config describes a feed.
type Config struct {
	Dir    string         // made when the first block is full; empty keeps everything in memory
	Keep   int64          // bytes; see shares.go
	Zone   *calendar.Zone // of the daily counts; default UTC
	Logger *slog.Logger   // default discards
	// Unsent is asked when files are thinned. Until it knows, every segment is taken to have a trigger. nil is no triggers.
	Unsent func() (_ Unsent, known bool)
}

func (cfg Config) withDefaults() Config {
	if cfg.Keep <= 0 {
		cfg.Keep = DefaultKeep
		if cfg.Dir == "" {
			cfg.Keep /= 8
		}
	}
	if cfg.Zone == nil {
		cfg.Zone = calendar.UTC
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	return cfg
}

// Feed is the transitions of one shard. One goroutine, the writer, calls Add, Flush, Checkpoint, Erase, Clear and Forget; any may
// call the rest.
type Feed struct {
	cfg       Config
	fileBytes int64 // a file ends with the block that reaches this size
	unflushed bool  // Add was called since the last Flush; only the writer uses it

	// rewriting is held, before mu, by whoever replaces files: a compaction, Erase, Clear and Close.
	rewriting            sync.Mutex
	generation           uint64 // of the newest thinned file
	dirSynced            bool   // the feed's directory is durable
	thinningInBackground atomic.Bool

	mu sync.Mutex
	contents
	counts    counts
	recent    recentMoves
	deletions recentDeletions
	end       cursor // after the last record of tail
	published cursor // readers go no further in tail
	synced    int64  // the address before which the files are durable
	failing   bool   // the last write failed, which was logged
	closed    bool
	readers   map[*Reader]struct{}
	listings  []weak.Pointer[listing] // of backups that are copying the files
	oldest    oldestStamp

	keepChanges time.Duration

	bySegment bool                        // old files are thinned; else they are dropped whole
	thinned   []*thinFile                 // oldest first, without a gap up to blocks; replaced, never changed
	expired   map[schema.SegmentID]expiry // what each segment has lost from the thinned files
	claimed   int64                       // the bytes that all segments have in the thinned files
	losses    uint64                      // how often files have expired other than by a compaction, which that makes stale
	retryAt   int64                       // after a compaction has failed, the address of the tail at which the next begins; else 0
}

// contents says which transitions a feed has, and where.
type contents struct {
	blocks        []block  // the full ones, oldest first, without a gap up to tail
	tail          block    // is being filled
	completeSince int64    // ms: the whole blocks have every transition from this instant on
	branches      []branch // the restores from backups
	erasable      bool     // a contact was ever deleted, or the feed cleared
	// importedSince has, for each segment, the CompleteSince of the feeds that this one was imported from. It is nil unless the feed
	// was imported, and is never changed.
	importedSince map[schema.SegmentID]int64
}

// Open returns the feed as it was at the checkpoint whose State is given, and cuts the files back to that. With a nil state
// the feed is new, and what lies in the directory is dropped. Only a state that cannot be read is an error.
func Open(cfg Config, state []byte) (*Feed, error) {
	cfg = cfg.withDefaults()
	f := &Feed{cfg: cfg, fileBytes: min(max(cfg.Keep/filesPerFeed, minFileBytes), maxFileBytes), readers: map[*Reader]struct{}{}}
	f.completeSince = math.MinInt64
	f.tail.newest = math.MinInt64
	f.counts = newCounts(cfg.Zone)
	if state != nil {
		thinned, err := f.restore(state)
		if err != nil {
			return nil, err
		}
		f.adoptThinned(thinned)
	}
	f.published = f.end
	f.recent.opened = f.end.number
	f.deletions.lacksOlder = f.erasable
	// Last, once it is known which blocks and thinned files count, everything else is removed from the directory.
	f.reconcileFiles()
	return f, nil
}

// Add appends the transitions of a contact. Readers see them after Flush at the latest.
func (f *Feed) Add(c *transition.Contact) { f.addCounting(c, c.Moves) }

// addCounting is Add with the moves that the daily counts get.
func (f *Feed) addCounting(c *transition.Contact, counted []transition.Move) {
	if len(c.Moves) == 0 && !c.Deleted {
		return
	}
	if backlog := f.add(c, counted); backlog {
		f.clearBacklog()
	}
}

// add appends a record under the lock. It returns true if thinning has fallen so far behind that the writer must wait for it.
func (f *Feed) add(c *transition.Contact, counted []transition.Move) (backlog bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return false
	}
	f.unflushed = true
	f.erasable = f.erasable || c.Deleted
	f.counts.add(c.Stamp, counted)
	f.tail.records = f.end.encode(f.tail.records, c)
	f.recent.note(c.Moves, f.end.number)
	if c.Deleted {
		f.deletions.note(c.ID, Moment{At: c.Stamp, After: f.end.number})
	}
	return f.grewTail(c.Stamp)
}

// grewTail follows the encoding of a record, and seals the tail if that has filled it. It returns what add does.
func (f *Feed) grewTail(stamp int64) (backlog bool) {
	f.tail.size = len(f.tail.records)
	f.tail.newest = max(f.tail.newest, stamp)
	if int64(f.tail.size) < min(maxBlockBytes, f.fileBytes) {
		return false
	}
	f.seal()
	return f.hasBacklog()
}

// seal ends the tail and begins the next one.
func (f *Feed) seal() {
	full := f.tail
	f.blocks = append(f.blocks, full)
	f.tail = block{file: full.file, address: full.end(), first: f.end.number, hash: f.end.hash, newest: math.MinInt64}
	// The buffer is not reused, since readers may still hold the old bytes.
	f.tail.records = make([]byte, 0, min(maxBlockBytes, f.fileBytes)*9/8)
	if f.tail.address-f.tail.file >= f.fileBytes {
		f.tail.file = f.tail.address
	}
	f.end = f.tail.start()
	if len(f.blocks)-f.written() >= f.blocksAtOnce() {
		f.writeBlocks()
	}
	if !f.bySegment {
		f.expire(f.overdue(f.cfg.Keep))
	}
	f.publish()
}

// Flush publishes what was added, and wakes the readers. Then it starts thinning, if files are due for that.
func (f *Feed) Flush() {
	if !f.unflushed {
		return
	}
	f.unflushed = false
	f.mu.Lock()
	f.publish()
	due := f.mustThin()
	f.mu.Unlock()
	if due {
		f.thinSoon()
	}
}

// publish lets readers see the whole tail, and wakes those whose segments may have moved. The caller holds mu.
func (f *Feed) publish() {
	from := f.published.number
	f.published = f.end
	for r := range f.readers {
		if r.segments != nil && !f.closed && !f.recent.mayHave(r.segments, from) {
			continue
		}
		select {
		case r.wake <- struct{}{}:
		default:
		}
	}
}

// Next returns the number after the last transition that readers can see.
func (f *Feed) Next() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.published.number
}

// Hash returns a hash of all transitions before Next, with their rows and stamps. Replicas that agree have the same.
func (f *Feed) Hash() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.published.hash
}

// block returns a block by its index; the tail comes after the full ones.
func (c *contents) block(i int) *block {
	if i == len(c.blocks) {
		return &c.tail
	}
	return &c.blocks[i]
}

// Close ends the readers with ErrClosed. The feed does not touch its files again, so another may be opened on them.
func (f *Feed) Close() error {
	f.mu.Lock()
	f.closed = true
	f.publish()
	f.mu.Unlock()
	// Wait for a running compaction. It sees the flag, and gives up, when it next tries to save.
	f.rewriting.Lock()
	defer f.rewriting.Unlock()
	return nil
}

// Closed says whether Close was called.
func (f *Feed) Closed() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.closed
}

// Remove closes the feed and deletes its directory.
func (f *Feed) Remove() error {
	if err := f.Close(); err != nil {
		return err
	}
	return os.RemoveAll(f.cfg.Dir)
}
