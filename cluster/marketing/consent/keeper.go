package consent

import (
	"cmp"
	"context"
	"encoding/gob"
	"encoding/json"
	"errors"
	"slices"
	"sync"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
)

// request is a change of the record. It may be applied twice, after a failure or a change of the leader.
type request interface {
	apply(*draft, *reply) error
}

// envelope is a request on its way to the keeper. Without one, the keeper only follows the logs.
type envelope struct {
	Request request
	Origin  transition.Origin // of the transitions that it causes
}

// reply is the keeper's answer.
type reply struct {
	Passed  []uint64 // as in progress
	Version uint64   // of the table of facts
	Serial  int64    // the latest

	Outcome  Outcome
	Refusing uint64 // see Record.Merge
}

func init() {
	for _, value := range []any{
		envelope{}, reply{}, reportsRequest{}, takeBackRequest{}, noesRequest{}, formerRowsRequest{}, mergeRequest{}, linksRequest{},
		erasureRequest{}, definitionRequest{}, carryOverRequest{}, importRequest{}, restoreRequest{}, replacementRequest{},
	} {
		gob.Register(value)
	}
}

// call returns when the keeper has stored a request, and this node has what it has stored.
func (r Record) call(ctx context.Context, q request) (reply, error) {
	answer, err := node.CallRecord(ctx, r.node, r.schema(), envelope{q, node.OriginOf(ctx)})
	a, _ := answer.(reply)
	if err == nil && r.factsTable().Version() < a.Version {
		err = r.node.SyncCatalog(ctx)
	}
	return a, err
}

// settle returns when the record has followed all acknowledged writes and definitions.
func (r Record) settle(ctx context.Context) error {
	_, err := r.call(ctx, nil)
	return err
}

// progress is where a keeper stands. It is stored with each change, and a successor goes on from there.
type progress struct {
	// Base tells a restored base that the rest is not its own.
	Base   schema.BaseID `json:"base"`
	Serial int64         `json:"serial"`
	// Passed has the position in each shard's log, by the place of its group in the base.
	Passed []uint64 `json:"passed"`
	// Stale says that the caches may lack something, and StaleBy is the origin of that.
	Stale   bool              `json:"stale,omitempty"`
	StaleBy transition.Origin `json:"stale_by,omitempty"`
	// Built has the definitions that the caches follow, by channel.
	Built map[string]built `json:"built,omitempty"`
	// Defining has the origin of the statement that is about to change a channel. Any request may be the first to find it stored.
	Defining map[string]transition.Origin `json:"defining,omitempty"`
}

// unnoticed is the origin of what an upgrade or a restore changes. Nobody has done anything to leave a segment, so no trigger fires.
var unnoticed = transition.OriginOf(transition.Definition, true)

type built struct {
	Definition string `json:"definition"`
	Lists      string `json:"lists,omitempty"`
	IsClosed   bool   `json:"closed,omitempty"` // the consent is schema.NobodyConsents
}

// keeper is the only writer of a base's record. Requests that arrive while it works share their next command.
type keeper struct {
	Record

	mu        sync.Mutex
	queue     []*job
	isRunning bool

	// Only the running goroutine uses the rest. It holds for one term of the catalog's leader, and 0 has it read anew.
	term uint64
	progress
	bound     *boundChannels
	witnesses map[addressOn][]int64
	origin    transition.Origin // of the jobs at hand, for the transitions of a rebuild
}

type job struct {
	envelope
	pages SmallPages
	reply reply
	err   error
	done  chan struct{}
}

// Serve implements node.WriteObserver.
func (o Observer) Serve(ctx context.Context, base schema.BaseID, request any) (any, error) {
	sch := o.Node.Catalog().BaseByID(base)
	if sch == nil {
		return nil, node.ErrBaseDropped
	}
	switch request.(envelope).Request.(type) {
	case nil, restoreRequest, erasureRequest: // a restore brings these to a frozen base too
	default:
		if sch.Options.Frozen {
			return nil, catalog.ErrFrozen
		}
	}
	state := stateOf(o.Node, sch)
	j := &job{envelope: request.(envelope), pages: smallPagesOf(ctx), done: make(chan struct{})}
	state.keeper.enqueue(j)
	select {
	case <-j.done:
		return j.reply, j.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (k *keeper) enqueue(j *job) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.queue = append(k.queue, j)
	if !k.isRunning {
		k.isRunning = true
		go k.run()
	}
}

// take returns the next jobs that can share a command.
func (k *keeper) take() []*job {
	k.mu.Lock()
	defer k.mu.Unlock()
	var taken, rest []*job
	var first *job // with a request
	for _, j := range k.queue {
		_, areReports := j.Request.(reportsRequest)
		switch {
		case j.Request == nil:
		case first == nil:
			first = j
		case !areReports || j.Origin != first.Origin || rest != nil:
			rest = append(rest, j)
			continue
		}
		taken = append(taken, j)
	}
	k.queue, k.isRunning = rest, taken != nil
	return taken
}

func (k *keeper) run() {
	const attempts = 4
	for jobs := k.take(); jobs != nil; jobs = k.take() {
		var err error
		for range attempts {
			if err = cmp.Or(k.serve(jobs), k.checkExists()); err != nil {
				k.term = 0
			}
			if !errors.Is(err, catalog.ErrStale) { // a restore has added facts, or a definition has changed
				break
			}
		}
		for _, j := range jobs {
			j.reply.Passed, j.reply.Serial, j.reply.Version = slices.Clone(k.Passed), k.Serial, k.factsTable().Version()
			j.err = err
			close(j.done)
		}
	}
}

func (k *keeper) serve(jobs []*job) error {
	ctx, term, err := node.LeadCatalog(k.node, k.term)
	if err != nil {
		return err
	}
	k.origin = jobs[0].Origin
	for _, j := range jobs {
		if j.Origin.Silent() {
			k.origin = j.Origin
		}
		if j.pages.Size != 0 {
			ctx = WithSmallPages(ctx, j.pages)
		}
	}
	ctx = linearizable(ctx)
	k.base = k.schema()
	if term != k.term {
		k.term = term
		k.load()
	}
	if !k.factsTable().IsComplete() {
		// A base from before data format 16 is converted after its thaw. Its tables name no person, and it sends nothing until then.
		if k.base.Options.Frozen && k.needsUpgrade() {
			return nil
		}
		if err := k.convert(ctx); err != nil {
			return err
		}
	}
	if err := k.catchUp(ctx); err != nil {
		return err
	}
	var d *draft
	for _, j := range jobs {
		if j.Request == nil {
			continue
		}
		if d == nil {
			d = k.newDraft(ctx, j.Origin)
		}
		j.reply = reply{}
		if err := j.Request.apply(d, &j.reply); err != nil {
			return err
		}
	}
	if d == nil {
		return nil
	}
	return d.flush()
}

func (k *keeper) load() {
	k.progress, k.bound, k.witnesses = progress{}, nil, map[addressOn][]int64{}
	if json.Unmarshal([]byte(k.factsTable().Progress()), &k.progress) != nil || k.Base != k.base.Base {
		k.progress = progress{Base: k.base.Base, Stale: true, StaleBy: unnoticed}
		k.raiseSerial()
	}
	if groups := node.GroupCount(k.base); len(k.Passed) != groups {
		k.Passed = make([]uint64, groups)
	}
	if k.Built == nil {
		k.Built = map[string]built{}
	}
	if k.Defining == nil {
		k.Defining = map[string]transition.Origin{}
	}
}

// raiseSerial puts all later facts after those that a restore has brought, whatever the clocks say.
func (k *keeper) raiseSerial() {
	table := k.factsTable()
	for key := range table.RowKeys() {
		for _, f := range table.Facts(key) {
			k.Serial = max(k.Serial, f.Serial)
		}
	}
}

// catchUp follows the definitions and the logs. A shard is told of a definition before its contacts are scanned, so no write is missed.
func (k *keeper) catchUp(ctx context.Context) error {
	if err := cmp.Or(k.bindChannels(), k.followLogs(ctx)); err != nil {
		return err
	}
	return k.rebuildOutdated(ctx)
}
