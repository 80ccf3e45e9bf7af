package catalog

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Load is how far a COPY of one file into one target has come. Its blocks are numbered from 0 and hold
// 8,192 source rows each (the last one fewer). The hash of a block is announced before the block is sent,
// so that a file which changed after a load was cut off is known by the first block that differs. All
// blocks below In are in; one that is announced and not below In may be in as well, which its groups
// know: they drop what they already have, by (Producer, block).
type Load struct {
	Key      string        `json:"key"` // names target, file and mapping
	Base     schema.BaseID `json:"base"`
	Producer uint64        `json:"producer"`         // of this run; unique for ever, rising with the age of loads
	Hashes   []uint64      `json:"hashes,omitempty"` // of the blocks announced; none once the load is done
	In       uint64        `json:"in"`               // blocks that are in for certain
	Rows     uint64        `json:"rows"`             // source rows of these
	Rejected uint64        `json:"rejected"`         // of these, rows that were rejected
	Done     bool          `json:"done"`
	Content  uint64        `json:"content,omitempty"` // of a load that is done: the hash of its blocks' hashes; 0 is not known
	// FirstProducer is 0, unless a restore has given the run another Producer. The groups know its blocks by the first.
	FirstProducer uint64 `json:"first_producer,omitempty"`
	// Resharded says that the base has got another spread while blocks were in doubt. No group knows them now, so the run cannot go on.
	Resharded bool `json:"resharded,omitempty"`
	// Trace is what a later run of the load needs to know of this one. The catalog does not read it.
	Trace []byte `json:"trace,omitempty"`
	// Traceable is set in the answer to a client, because that of 0.3.0 looks for it. It is never stored.
	Traceable bool `json:"traceable,omitempty"`
}

// ProducerRandomBits is how many low bits of a Load.Producer are random. The others are the time at which its run began.
const ProducerRandomBits = 10

// ProducerTime returns that time, in ms.
func ProducerTime(producer uint64) int64 { return int64(producer >> ProducerRandomBits) }

// Blank says whether nothing was ever announced under the load's key.
func (l *Load) Blank() bool { return !l.Done && len(l.Hashes) == 0 && len(l.Trace) == 0 }

// CutOff says whether blocks of the load were announced and it has not finished. It may still be under way.
func (l *Load) CutOff() bool { return !l.Done && len(l.Hashes) > 0 }

// Limits of traces, in bytes. Beyond MaxTraces, the loads that finished first lose theirs.
const (
	MaxTrace  = 128 << 10
	MaxTraces = 32 << 20
)

// LoadChange opens a load or moves it on.
type LoadChange struct {
	Key      string        `json:"key"`
	Base     schema.BaseID `json:"base"`
	Again    bool          `json:"again,omitempty"`    // open: forget what was loaded and load once more
	Producer uint64        `json:"producer,omitempty"` // open: the one to take for a new run, by default the log's index
	From     uint64        `json:"from,omitempty"`     // advance: the number of blocks announced before
	Hashes   []uint64      `json:"hashes,omitempty"`   // advance: the blocks announced now, in order
	In       uint64        `json:"in,omitempty"`       // advance: blocks that are in, with those of before
	Rows     uint64        `json:"rows,omitempty"`     // advance: source rows of these
	Rejected uint64        `json:"rejected,omitempty"`
	Done     bool          `json:"done,omitempty"`
	Content  uint64        `json:"content,omitempty"` // with Done
	Trace    []byte        `json:"trace,omitempty"`   // advance: takes the place of the load's, unless it is empty
	// Holds, with Done, leaves it to the client to end the load as an operation. It is not logged.
	Holds bool `json:"-"`
	// Next makes an advance begin another run of the load, from block 0 and with the trace that it has, if any. From, In and Done are then what
	// the sender saw, and must be so still. A client sends any number but 0; its node puts the run's producer there.
	Next uint64 `json:"next,omitempty"`
}

// Load returns the load with that key.
func (c *Catalog) Load(key string) (Load, bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	l, ok := c.st.Loads[key]
	if !ok {
		return Load{}, false
	}
	return *l, true
}

// NewestLoadIsCutOff looks at the load that began last among those whose keys have a prefix. Those that sent nothing do not count.
func (c *Catalog) NewestLoadIsCutOff(prefix string) bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	newest := &Load{}
	for key, l := range c.st.Loads {
		if strings.HasPrefix(key, prefix) && (l.Done || l.CutOff()) && l.Producer > newest.Producer {
			newest = l
		}
	}
	return newest.CutOff()
}

// LoadOf returns the load that a producer's blocks belong to, unless it was forgotten, begun again or went
// with its base.
func (c *Catalog) LoadOf(producer uint64) (Load, bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	l, ok := c.byProducer[producer]
	if !ok {
		return Load{}, false
	}
	return *l, true
}

// FirstProducer returns the producer with which the run of a load began.
func (c *Catalog) FirstProducer(producer uint64) uint64 {
	l, _ := c.LoadOf(producer)
	return cmp.Or(l.FirstProducer, producer)
}

// NoteKey returns the key of the load that notes whom the rows of another one have named (cluster/intake/finder).
func (c *Catalog) NoteKey(producer uint64) string {
	if l, _ := c.LoadOf(producer); l.FirstProducer != 0 {
		return fmt.Sprint(notePrefix, l.FirstProducer, noteInfix, l.Base)
	}
	return fmt.Sprint(notePrefix, producer)
}

func (c *Catalog) remember(l *Load) {
	if old := c.st.Loads[l.Key]; old != nil {
		c.forget(old)
	}
	c.traceBytes += len(l.Trace)
	c.st.Loads[l.Key], c.byProducer[l.Producer] = l, l
}

func (c *Catalog) forget(l *Load) {
	delete(c.st.Loads, l.Key)
	delete(c.byProducer, l.Producer)
	c.traceBytes -= len(l.Trace)
}

// openLoad returns the load with the key, made if it is new. A load that is not done is gone on with
// under the producer it has, whose sequence numbers the groups remember.
func (c *Catalog) openLoad(index uint64, in *LoadChange) (Result, error) {
	if in == nil || in.Key == "" || len(in.Key) > 4096 {
		return Result{}, diag.New(diag.Invalid, diag.Span{}, "a load needs a key of at most 4,096 bytes")
	}
	l := c.st.Loads[in.Key]
	if l != nil && !in.Again {
		return Result{Load: *l}, nil
	}
	c.forgetOldLoads()
	l = &Load{Key: in.Key, Base: in.Base, Producer: c.freeProducer(max(index, in.Producer))}
	c.remember(l)
	return Result{Load: *l}, nil
}

// freeProducer returns the first producer from one on that no load has.
func (c *Catalog) freeProducer(from uint64) uint64 {
	for c.byProducer[from] != nil {
		from++
	}
	return from
}

// dropOldTraces keeps the traces within their limit. A load that is not done cannot go on without its trace, so it goes with it.
func (c *Catalog) dropOldTraces() {
	for c.traceBytes > MaxTraces {
		var oldest *Load
		for _, l := range c.st.Loads {
			if len(l.Trace) > 0 && (oldest == nil || older(l, oldest)) {
				oldest = l
			}
		}
		c.forget(oldest)
		if bare := *oldest; bare.Done {
			bare.Trace = nil
			c.remember(&bare)
		}
	}
}

// BatchPrefix begins the keys of loads that no COPY opened: their hashes say which rows of a batch with a key were
// rejected. They are short-lived, and go before what says that a file was loaded.
const BatchPrefix = "batch "

// The other keys of loads. That of a COPY begins with the id of its base and a slash.
const (
	SendPrefix = "send " // and the id of the base
	notePrefix = "found "
	noteInfix  = " in "
)

// forgetOldLoads makes room for one more load: those opened first go first, but those of batches before finished ones
// and these before others.
func (c *Catalog) forgetOldLoads() {
	for len(c.st.Loads) >= MaxLoads {
		var oldest *Load
		for _, l := range c.st.Loads {
			if oldest == nil || older(l, oldest) {
				oldest = l
			}
		}
		c.forget(oldest)
	}
}

// older is a total order, because producers are unique: the choice does not depend on map order.
func older(a, b *Load) bool {
	if batch := strings.HasPrefix(a.Key, BatchPrefix); batch != strings.HasPrefix(b.Key, BatchPrefix) {
		return batch
	}
	if a.Done != b.Done {
		return a.Done
	}
	return a.Producer < b.Producer
}

func (c *Catalog) advanceLoad(in *LoadChange) (Result, error) {
	if in == nil {
		return Result{}, diag.New(diag.Internal, diag.Span{}, "an advance needs a load")
	}
	l := c.st.Loads[in.Key]
	switch {
	case l == nil || l.Producer != in.Producer:
		return Result{}, diag.New(diag.Conflict, diag.Span{}, "this load was begun again by somebody else at the same time").
			WithHint("run the COPY once more; what is in stays in")
	case in.From != uint64(len(l.Hashes)), in.Next == 0 && l.Done, in.Next != 0 && (in.Done != l.Done || in.In != l.In):
		return Result{}, diag.New(diag.Conflict, diag.Span{}, "another COPY loads this file at the same time").
			WithHint("let it finish: every row counts once, whichever of the two brought it")
	case len(in.Trace) > MaxTrace:
		return Result{}, diag.New(diag.Limit, diag.Span{}, "the trace of a load takes at most %d bytes", MaxTrace)
	case in.Next != 0:
		next := &Load{Key: l.Key, Base: l.Base, Producer: c.freeProducer(max(in.Next, l.Producer)), Trace: l.Trace}
		if len(l.Trace) == 0 {
			next.Trace = in.Trace
		}
		c.remember(next)
		c.dropOldTraces()
		return Result{Load: *next}, nil
	case in.In < l.In, in.In > in.From+uint64(len(in.Hashes)):
		return Result{}, diag.New(diag.Invalid, diag.Span{}, "%d blocks cannot be in: %d were, and %d are announced", in.In, l.In, in.From+uint64(len(in.Hashes)))
	}
	next := *l
	// Loads that were handed out hold a shorter slice: they do not see what is appended.
	next.Hashes = append(l.Hashes, in.Hashes...)
	next.In, next.Rows, next.Rejected = in.In, in.Rows, in.Rejected
	if in.Done {
		next.Done, next.Hashes, next.Content = true, nil, in.Content
	}
	if len(in.Trace) > 0 {
		next.Trace = in.Trace
	}
	c.remember(&next)
	c.dropOldTraces()
	return Result{Load: next}, nil
}

// LoadsOf returns the producer of the newest COPY into a base, and how many blocks each of the unfinished ones has announced.
func (c *Catalog) LoadsOf(base schema.BaseID) (newest uint64, unfinished map[uint64]int) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	unfinished = map[uint64]int{}
	for key, l := range c.st.Loads {
		if l.Base != base || l.Blank() || strings.HasPrefix(key, BatchPrefix) {
			continue
		}
		newest = max(newest, l.Producer)
		if l.CutOff() {
			unfinished[l.Producer] = len(l.Hashes)
		}
	}
	return newest, unfinished
}
