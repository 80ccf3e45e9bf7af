package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
)

// A backup point takes two rounds. In the first, the leaders of all groups hold their proposals back. In the second, each pins its groups and
// lets go. Take a moment between the rounds: all that was committed by then is in the backup point, and nothing that was proposed later. So
// no write is in it without those that were answered before it began, and no group knows more than the catalog. A leader whose hold
// ran out or whose term ended cannot vouch for that, and the backup point is taken again.

// How long writers wait for a backup point at most: in its first attempt, and in the later ones, each of which may take twice as long.
const (
	firstHold     = 50 * time.Millisecond
	longestHold   = 1600 * time.Millisecond
	pointAttempts = 12
)

var errHoldExpired = errors.New("the nodes did not pin their groups in the time for which writes may be held")

// fileSink takes a file of a backup: it calls write once.
type fileSink func(f backup.File, write func(io.Writer) error) error

// pointFragment is the groups of a backup point that one node leads. Its methods are called in this order; close also after an error.
type pointFragment interface {
	hold(ctx context.Context, q holdRequest) error
	pin(ctx context.Context) error
	copy(ctx context.Context, to fileSink) error
	close()
}

type holdRequest struct {
	Groups []groupID // ascending, so that two backup points do not wait for each other
	Limit  time.Duration
}

// backupPoint is all groups, pinned at one moment. It must be closed.
type backupPoint []pointFragment

// takeBackupPoint pins all groups. The backup point ends with ctx.
func (bk *backupKeeper) takeBackupPoint(ctx context.Context) (_ backupPoint, err error) {
	n := bk.node
	if err := n.member.Outsider(); err != nil { // its backup would be taken for the cluster's newest
		return nil, err
	}
	for attempt := range pointAttempts {
		err = forGroups(rpc.AllGroups[:metaGroup], func(_ int, id groupID) error { // nobody is held for a backup point that cannot succeed
			_, err := awaitLeaderCall.Call(ctx, n.router, id, none{})
			return err
		})
		if err == nil {
			err = n.SyncCatalog(ctx)
		}
		if err != nil {
			break
		}
		limit := min(firstHold<<attempt, longestHold)
		c, groups := bk.pointFragments()
		if err = c.take(ctx, groups, limit); err == nil {
			return c, nil
		}
		c.close()
		if !misrouted(err) && !errors.Is(err, errHoldExpired) || n.sleep(ctx, limit) != nil {
			break
		}
	}
	return nil, err
}

// take does the two rounds, given the groups of each fragment.
func (c backupPoint) take(ctx context.Context, groups [][]groupID, limit time.Duration) error {
	if err := c.each(func(i int) error { return c[i].hold(ctx, holdRequest{groups[i], limit}) }); err != nil {
		return err
	}
	return c.each(func(i int) error { return c[i].pin(ctx) })
}

// pointFragments returns a fragment for each node that leads, and its groups.
func (bk *backupKeeper) pointFragments() (c backupPoint, groups [][]groupID) {
	n := bk.node
	led := map[string][]groupID{}
	for _, id := range rpc.AllGroups {
		leader := n.leaderOf(id)
		led[leader] = append(led[leader], id)
	}
	for leader, ids := range led {
		if groups = append(groups, ids); leader == n.id {
			c = append(c, &localPoint{node: n})
		} else {
			c = append(c, &remotePoint{node: n, leader: leader})
		}
	}
	return c, groups
}

func (c backupPoint) each(f func(i int) error) error {
	errs := make([]error, len(c))
	var wg sync.WaitGroup
	for i := range c {
		wg.Go(func() { errs[i] = f(i) })
	}
	wg.Wait()
	return firstError(errs)
}

// copy gives all files to a sink, one after the other.
func (c backupPoint) copy(ctx context.Context, to fileSink) error {
	for _, fragment := range c {
		if err := fragment.copy(ctx, to); err != nil {
			return err
		}
	}
	return nil
}

func (c backupPoint) close() {
	for _, fragment := range c {
		fragment.close()
	}
}

// localPoint is this node's pointFragment.
type localPoint struct {
	node    *Node
	ids     []groupID
	groups  []*replica.Group
	terms   []uint64
	release func()
	expiry  *time.Timer    // calls release
	pins    []*replica.Pin // nil once copied
}

func (c *localPoint) hold(_ context.Context, q holdRequest) error {
	for _, id := range q.Groups {
		g := c.node.replicaOf(id)
		if g == nil {
			return replica.ErrNotLeader
		}
		c.ids, c.groups, c.terms = append(c.ids, id), append(c.groups, g), append(c.terms, g.Term())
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

func (c *localPoint) checkTerms() error {
	for i, g := range c.groups {
		if !c.node.leads(g) || g.Term() != c.terms[i] {
			return fmt.Errorf("group %s: %w", g.Name(), replica.ErrNotLeader)
		}
	}
	return nil
}

func (c *localPoint) pin(ctx context.Context) error {
	for _, g := range c.groups {
		if err := g.WaitApplied(ctx, g.CommitIndex()); err != nil { // a follower may have applied more, and acted on it
			return err
		}
		p, err := g.Pin()
		if err != nil {
			return err
		}
		c.pins = append(c.pins, p)
	}
	if !c.expiry.Stop() {
		return errHoldExpired
	}
	c.release()
	if err := replica.ReadIndexes(ctx, c.groups...); err != nil { // a leader that is cut off does not know that it was replaced
		return err
	}
	return c.checkTerms()
}

// copy begins with the feeds, whose oldest files expire as time passes.
func (c *localPoint) copy(ctx context.Context, to fileSink) error {
	for i, id := range c.ids {
		if id == metaGroup {
			continue
		}
		g := c.node.local(id)
		if g == nil || g.Group != c.groups[i] {
			return fmt.Errorf("group %s has moved: %w", id, replica.ErrClosed)
		}
		if err := g.copyFeeds(to); err != nil {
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
		p.Release()
		c.pins[i] = nil
	}
	return nil
}

// copyFeeds copies the kept transitions, after the group was pinned. A start cuts off what was added since.
func (g *dataGroup) copyFeeds(to fileSink) error {
	for _, f := range g.sm.FeedFiles() {
		content, err := g.sm.ReadFeedFile(f)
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

func (c *localPoint) close() {
	if c.release != nil {
		c.expiry.Stop()
		c.release()
	}
	for _, p := range c.pins {
		if p != nil {
			p.Release()
		}
	}
}
