package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
)

// A backup point is a consistent snapshot of all groups, whose leaders may be on different nodes. It takes two rounds:
//
//  1. Hold: the leader of every group stops taking proposals.
//  2. Pin: once all hold, each leader pins its state and takes proposals again.
//
// Take any moment between the rounds. The backup point has all that was committed by then, and nothing that was proposed later. So it
// has no write without those that were acknowledged before that one began, and no group in it knows more than the catalog.
//
// A hold expires, so that a failed coordinator cannot block writes. A leader whose hold has expired or whose term has ended cannot vouch
// for the above, and the backup point is taken again.

// How long writers wait for a backup point at most: in its first attempt, and in the later ones, each of which may take twice as long.
const (
	firstHold     = 50 * time.Millisecond
	longestHold   = 1600 * time.Millisecond
	pointAttempts = 12
)

// ErrHoldExpired ends an attempt at a backup point in which writes may have passed the hold.
var ErrHoldExpired = errors.New("the nodes did not pin their groups in the time for which writes may be held")

// FileSink takes a file of a backup: it calls write once.
type FileSink func(f backup.File, write func(io.Writer) error) error

// Fragment is the groups of a backup point that one node leads. Its methods are called in this order; close also after an error.
type Fragment interface {
	Hold(ctx context.Context, q HoldRequest) error
	Pin(ctx context.Context) error
	Copy(ctx context.Context, to FileSink) error
	Close()
}

// HoldRequest names the groups of a fragment, and says for how long their writes may be held.
type HoldRequest struct {
	Groups []groupID // ascending, so that two backup points do not wait for each other
	Limit  time.Duration
	Bases  []uint32 // to be pinned; nil for all
}

// Point is all groups, pinned at one moment. It must be closed.
type Point []Fragment

// TakePoint pins all groups. The backup point ends with ctx.
func (k *Keeper) TakePoint(ctx context.Context) (Point, error) { return k.takePoint(ctx, everything) }

func (k *Keeper) takePoint(ctx context.Context, of scope) (_ Point, err error) {
	if err := k.member.Outsider(); err != nil { // its backup would be taken for the cluster's newest
		return nil, err
	}
	// Each attempt allows twice as long a hold as the one before.
	for attempt := range pointAttempts {
		err = rpc.ForGroups(of.groups[:len(of.groups)-1], func(_ int, id groupID) error { // nobody is held for a backup point that cannot succeed
			return k.host.AwaitLeader(ctx, id)
		})
		if err == nil {
			err = k.host.SyncCatalog(ctx)
		}
		if err != nil {
			break
		}
		limit := min(firstHold<<attempt, longestHold)
		c, groups := k.Fragments(of.groups)
		err = c.Take(ctx, groups, limit, of.bases...)
		if err == nil {
			return c, nil
		}
		c.Close()
		if !rpc.Misrouted(err) && !errors.Is(err, ErrHoldExpired) {
			break
		}
		// Writers get as much time as they may have lost, before they are held again.
		if k.router.Sleep(ctx, limit) != nil {
			break
		}
	}
	return nil, err
}

// Take does the two rounds, given the groups of each fragment.
func (c Point) Take(ctx context.Context, groups [][]groupID, limit time.Duration, bases ...uint32) error {
	if err := c.each(func(i int) error { return c[i].Hold(ctx, HoldRequest{groups[i], limit, bases}) }); err != nil {
		return err
	}
	// No group is pinned before all are held. Otherwise a write could be missing from one group, and a later write be in another.
	return c.each(func(i int) error { return c[i].Pin(ctx) })
}

// Fragments returns a fragment for each node that leads one of some groups, and its groups.
func (k *Keeper) Fragments(of []groupID) (c Point, groups [][]groupID) {
	led := map[string][]groupID{}
	for _, id := range of {
		leader := k.member.LeaderOf(id)
		led[leader] = append(led[leader], id)
	}
	for leader, ids := range led {
		groups = append(groups, ids)
		if leader == k.id {
			c = append(c, k.NewLocalFragment())
		} else {
			c = append(c, &remoteFragment{node: k.localNode, leader: leader})
		}
	}
	return c, groups
}

func (c Point) each(f func(i int) error) error {
	errs := make([]error, len(c))
	var wg sync.WaitGroup
	for i := range c {
		wg.Go(func() { errs[i] = f(i) })
	}
	wg.Wait()
	return rpc.FirstError(errs)
}

// Copy gives all files to a sink, one after the other.
func (c Point) Copy(ctx context.Context, to FileSink) error {
	for _, fragment := range c {
		if err := fragment.Copy(ctx, to); err != nil {
			return err
		}
	}
	return nil
}

// Close releases all holds and pins.
func (c Point) Close() {
	for _, fragment := range c {
		fragment.Close()
	}
}

// LocalFragment is this node's Fragment.
type LocalFragment struct {
	node    *localNode
	ids     []groupID
	bases   []uint32 // see HoldRequest
	groups  []*replica.Group
	terms   []uint64
	release func()
	expiry  *time.Timer    // calls release
	pins    []*replica.Pin // nil once copied
}

// NewLocalFragment returns a fragment that holds nothing yet.
func (k *Keeper) NewLocalFragment() *LocalFragment { return &LocalFragment{node: k.localNode} }

// ReleaseWrites lets the proposals through that Hold has held back. It may be called more than once.
func (c *LocalFragment) ReleaseWrites() { c.release() }

// Hold implements Fragment.
func (c *LocalFragment) Hold(_ context.Context, q HoldRequest) error {
	c.bases = q.Bases
	// The terms are noted first, so that Pin can prove that this node has led without a break.
	for _, id := range q.Groups {
		g := c.node.host.Replica(id)
		if g == nil {
			return replica.ErrNotLeader
		}
		c.ids = append(c.ids, id)
		c.groups = append(c.groups, g)
		c.terms = append(c.terms, g.Term())
	}
	if err := c.checkTerms(); err != nil {
		return err
	}
	var releases []func()
	for _, g := range c.groups {
		releases = append(releases, g.Hold())
	}
	c.release = sync.OnceFunc(func() {
		for _, release := range releases {
			release()
		}
	})
	c.expiry = time.AfterFunc(q.Limit, c.release)
	return nil
}

func (c *LocalFragment) checkTerms() error {
	for i, g := range c.groups {
		if !c.node.router.Leads(g) || g.Term() != c.terms[i] {
			return fmt.Errorf("group %s: %w", g.Name(), replica.ErrNotLeader)
		}
	}
	return nil
}

// Pin implements Fragment.
func (c *LocalFragment) Pin(ctx context.Context) error {
	for _, g := range c.groups {
		if err := g.WaitApplied(ctx, g.CommitIndex()); err != nil { // a follower may have applied more, and acted on it
			return err
		}
		p, err := c.pinGroup(g)
		if err != nil {
			return err
		}
		c.pins = append(c.pins, p)
	}
	// If the timer has fired, writes may have passed before the last group was pinned.
	inTime := c.expiry.Stop()
	if !inTime {
		return ErrHoldExpired
	}
	// Writers need not wait for the confirmation below, which takes a round trip.
	c.ReleaseWrites()
	if err := replica.ReadIndexes(ctx, c.groups...); err != nil { // a leader that is cut off does not know that it was replaced
		return err
	}
	return c.checkTerms()
}

func (c *LocalFragment) pinGroup(g *replica.Group) (*replica.Pin, error) {
	if c.bases == nil {
		return g.Pin()
	}
	return g.PinOwners(c.bases)
}

// Copy implements Fragment. It begins with the feeds, whose oldest files expire as time passes.
func (c *LocalFragment) Copy(ctx context.Context, to FileSink) error {
	for i, id := range c.ids {
		if id == metaGroup {
			continue
		}
		g := c.node.host.DataReplica(id)
		if g.Group != c.groups[i] {
			return fmt.Errorf("group %s has moved: %w", id, replica.ErrClosed)
		}
		if err := c.copyFeeds(g, to); err != nil {
			return fmt.Errorf("the transitions of group %s: %w", id, err)
		}
	}
	for i, p := range c.pins {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := to(backup.File{Group: c.ids[i].String(), Index: p.Index()}, p.Encode); err != nil {
			return err
		}
		// Each pin is released as soon as it is copied, since it keeps old versions of the shards in memory.
		p.Release()
		c.pins[i] = nil
	}
	return nil
}

// copyFeeds copies the kept transitions, after the group was pinned. A start cuts off what was added since.
func (c *LocalFragment) copyFeeds(g fsm.Replica, to FileSink) error {
	for _, f := range g.State.FeedFiles() {
		if c.bases != nil && !slices.Contains(c.bases, uint32(f.Base)) {
			continue
		}
		content, err := g.State.ReadFeedFile(f)
		if content != nil {
			err = to(backup.File{Group: g.Name(), Base: uint32(f.Base), Feed: f.Name}, func(w io.Writer) error {
				_, err := w.Write(content)
				return err
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Close implements Fragment.
func (c *LocalFragment) Close() {
	if c.release != nil {
		c.expiry.Stop()
		c.ReleaseWrites()
	}
	for _, p := range c.pins {
		if p != nil {
			p.Release()
		}
	}
}
