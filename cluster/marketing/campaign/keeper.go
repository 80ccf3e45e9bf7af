package campaign

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

const (
	checkEvery = 250 * time.Millisecond
	// longestBackOff bounds the wait after a step that has failed.
	longestBackOff = time.Minute
	// keepParked is for how long a campaign that is done keeps the triggers that have parked mails, ms.
	keepParked = 7 * calendar.Day
)

// Host is what a Keeper needs of the service, with all roles.
type Host interface {
	// Base returns a base at the present clock.
	Base(ctx context.Context, sch *schema.Schema) Base
	// Track runs a send. edit may be nil.
	Track(ctx context.Context, sch *schema.Schema, send *write.SendPlan, edit Edit) error
	// TrackUnmerged is Track that leaves out the contacts who are merged meanwhile.
	TrackUnmerged(ctx context.Context, sch *schema.Schema, send *write.SendPlan) error
	// Exec runs a statement that answers no rows.
	Exec(ctx context.Context, sch *schema.Schema, text string) error
	// AfterTriggers frees what dropped triggers have left behind.
	AfterTriggers(ctx context.Context, sch *schema.Schema)
}

// Keeper plans the campaigns that are sent, and ends those that have nothing left to send.
type Keeper struct {
	Node   *node.Node
	Host   Host
	Logger *slog.Logger

	planning chan struct{} // a semaphore, which bounds the memory of censuses
	offered  atomic.Pointer[Census]
}

// Offer saves the keeper from repeating a census that a statement has just taken, if the keeper runs on the same node.
func (k *Keeper) Offer(c *Census) (withdraw func()) {
	k.offered.Store(c)
	return func() { k.offered.CompareAndSwap(c, nil) }
}

// census takes an offered one only once, since addresses may change before a second attempt.
func (k *Keeper) census(ctx context.Context, p *Plan) (*Census, error) {
	if c := k.offered.Swap(nil); c != nil && c.of == stageOf(p.Campaign) {
		return c, nil
	}
	return p.Census(ctx)
}

// stage is a state of a campaign that one goroutine takes to the next.
type stage struct {
	base   schema.BaseID
	name   string
	sentAt int64
	plan   int
	state  catalog.CampaignState
}

func stageOf(c *catalog.Campaign) stage { return stage{c.Base, c.Name, c.SentAt, c.Plan, c.State} }

// Run works until ctx ends. It is for the catalog's leader, but does no harm on a former one.
func (k *Keeper) Run(ctx context.Context) {
	const plansAtOnce = 2
	k.planning = make(chan struct{}, plansAtOnce)
	var workers sync.WaitGroup
	defer workers.Wait()
	running := map[stage]context.CancelFunc{}
	for ctx.Err() == nil {
		open, changed := k.Node.Catalog().OpenCampaigns()
		outdated := maps.Clone(running)
		for _, c := range open {
			s := stageOf(c)
			delete(outdated, s)
			if running[s] == nil {
				working, cancel := context.WithCancel(ctx)
				running[s] = cancel
				workers.Go(func() { (&worker{Keeper: k, stage: s}).run(working) })
			}
		}
		for s, cancel := range outdated {
			cancel()
			delete(running, s)
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

type worker struct {
	*Keeper
	stage stage
}

var errStageOver = errors.New("the campaign has gone on to another state")

func (w *worker) run(ctx context.Context) {
	for backOff, failures := checkEvery, 1; ; backOff, failures = min(2*backOff, longestBackOff), failures+1 {
		var err error
		if w.stage.state == catalog.CampaignPlanning {
			err = w.plan(ctx)
		} else {
			err = w.finish(ctx)
		}
		if err == nil || errors.Is(err, errStageOver) || ctx.Err() != nil {
			return
		}
		// An election or a change of the schema makes an attempt fail too, and is not worth a word.
		const quietFailures = 3
		if failures > quietFailures {
			w.noteFailure(ctx, err)
		}
		if wait.For(ctx, backOff) != nil {
			return
		}
	}
}

func (w *worker) noteFailure(ctx context.Context, failure error) {
	w.Logger.Warn("a campaign cannot go on, and is tried again", "campaign", w.stage.name, "state", w.stage.state, "err", failure)
	if w.stage.state == catalog.CampaignPlanning {
		why := failure.Error()
		if known, ok := errors.AsType[*diag.Error](failure); ok {
			why = known.Msg
		}
		_ = w.commit(ctx, func(ch *catalog.CampaignChange) { ch.Next.Error = why }) // the log has it
	}
}

// current returns the campaign as it is now, or errStageOver.
func (w *worker) current() (*schema.Schema, *catalog.Campaign, []*catalog.Trigger, error) {
	c, triggers := w.Node.Catalog().Campaign(w.stage.base, w.stage.name)
	sch := w.Node.Catalog().BaseByID(w.stage.base)
	if sch == nil || c == nil || stageOf(c) != w.stage {
		return nil, nil, nil, errStageOver
	}
	return sch, c, triggers, nil
}

// read returns the plan under a clock that sees all writes so far, with its present counts.
func (w *worker) read(ctx context.Context) (*Plan, error) {
	p, err := w.readUncounted(ctx)
	if err != nil {
		return nil, err
	}
	p.unanswered, err = node.RecordedUnanswered(ctx, w.Node, p.Campaign)
	if err != nil {
		return nil, err
	}
	p.Campaign.Counts, err = p.count(ctx)
	return p, err
}

func (w *worker) readUncounted(ctx context.Context) (*Plan, error) {
	sch, c, _, err := w.current()
	if err != nil {
		return nil, err
	}
	if err := w.Node.SyncClock(ctx, sch); err != nil {
		return nil, err
	}
	b := w.Host.Base(ctx, sch)
	b.Options.Clock = max(b.Options.Clock, c.PlanClock)
	return b.PlanOf(new(*c))
}

// commit changes the campaign if it is still in the worker's stage. A pause or a new description may have come in between.
func (w *worker) commit(ctx context.Context, edit func(*catalog.CampaignChange)) error {
	for {
		sch, c, _, err := w.current()
		if err != nil {
			return err
		}
		ch := ChangeOf(c)
		edit(ch)
		err = w.Node.ChangeCampaign(ctx, sch, ch)
		if now, _ := w.Node.Catalog().Campaign(c.Base, c.Name); err == nil || now == c {
			return err
		}
	}
}

// ChangeOf returns a change that leaves a campaign as it is.
func ChangeOf(c *catalog.Campaign) *catalog.CampaignChange {
	return &catalog.CampaignChange{Name: c.Name, Expected: c.Revision, Next: new(*c)}
}

// plan stores the recipients, and lets the triggers send.
func (w *worker) plan(ctx context.Context) error {
	select {
	case w.planning <- struct{}{}:
		defer func() { <-w.planning }()
	case <-ctx.Done():
		return ctx.Err()
	}
	_, _, triggers, err := w.current()
	if err != nil {
		return err
	}
	if err := w.store(ctx); err != nil {
		return err
	}
	p, err := w.read(ctx)
	if err != nil {
		return err
	}
	return w.commit(ctx, func(ch *catalog.CampaignChange) {
		next := ch.Next
		next.State = catalog.CampaignActive
		next.Counts = p.Campaign.Counts
		next.Error = ""
		if len(triggers) == 0 {
			next.State = catalog.CampaignDone
			next.EndedAt = p.Options.Clock
			next.OnlyPlanned = true
		}
		if most := next.MostRecipients; most != nil && next.Counts.Recipients > *most {
			ch.Control = catalog.OpPauseTrigger
			ch.Reason = fmt.Sprintf("its audience has grown to %d recipients since the review; RESUME CAMPAIGN sends to them, and CANCEL CAMPAIGN to none", next.Counts.Recipients)
		}
		next.MostRecipients = nil
	})
}

func (w *worker) store(ctx context.Context) error {
	if w.stage.plan > 1 {
		return w.storeRescheduled(ctx)
	}
	p, err := w.readUncounted(ctx)
	if err != nil {
		return err
	}
	if err := p.readZones(ctx); err != nil {
		return err
	}
	send, err := p.Send()
	if err != nil {
		return err
	}
	census, err := w.census(ctx, p)
	if err != nil {
		return err
	}
	if err := w.Host.Track(ctx, p.Schema, send, p.onlyRecipients(census)); err != nil {
		return err
	}
	return w.storeDuplicates(ctx, p, census)
}
