package backups

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/musterdb/muster/cluster/admission"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/membership"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// An online restore needs memory for the new base beside the one that it replaces. The node that runs it also holds one shard of the
// backup at a time.

// A shortage may end by itself: garbage is collected, the pages of a dropped base are released, and old events are packed.
const (
	roomBeforeWait = 3 * time.Second
	roomMidwayWait = 15 * time.Second
	roomEvery      = 250 * time.Millisecond
)

// overdraftDivisor bounds how far a restore that was found to fit may pass the mark of statements.
const overdraftDivisor = 25

func noMemory(format string, args ...any) error {
	return diag.New(diag.Unavailable, diag.Span{}, format+"; nothing was changed", args...).Because(diag.MemoryFull).
		WithHint("a running server needs room for the restored base and one more of its shards, beside the base that it replaces; " +
			"give it more memory (serve --memory), or restore into a new folder with `muster admin backup restore --data`, which needs the base only once")
}

// checkFit refuses a base for which the nodes have no room, before anything is written. It measures the backup's shards by reading
// them, and stops as soon as twice their average would fit.
func (o *onlineRestore) checkFit(ctx context.Context) error {
	if limit, _ := o.member.SmallestMemory(); limit == 0 {
		return nil
	}
	sources := rpc.GroupsOfBase(o.source.base)
	need := membership.Need{Groups: o.host.GroupsForNewBase(cmp.Or(o.job.Spread, len(sources)))}
	var total int64
	for i, group := range sources {
		bytes, err := o.measureGroup(ctx, group)
		if err != nil {
			return err
		}
		total += bytes
		need.Here = max(need.Here, bytes)
		need.Data = 2 * total * int64(len(sources)) / int64((i+1)*len(need.Groups))
		if total > 0 && o.member.LackFor(need) == nil {
			return nil
		}
	}
	need.Data = total / int64(len(need.Groups))
	return o.awaitRoom(ctx, roomBeforeWait, func() error {
		if lack := o.member.LackFor(need); lack != nil {
			return noMemory("the restore of %q needs %d MiB of memory, and %s has %d MiB left for it", o.job.Base, lack.Needed>>20+1, lack.Server, lack.Free>>20)
		}
		return nil
	})
}

func (o *onlineRestore) measureGroup(ctx context.Context, group groupID) (bytes int64, _ error) {
	c, err := o.newCopier()
	if err != nil {
		return 0, err
	}
	defer c.close()
	machine, _, err := c.readGroup(ctx, group)
	if err != nil {
		return 0, err
	}
	return bytesIn(machine), nil
}

func bytesIn(machine *fsm.Machine) int64 {
	bytes := machine.ShardBytes()
	for _, tracked := range machine.AllLive() {
		bytes += tracked.Bytes()
	}
	return bytes
}

// hasRoom says whether this node may go on. It may use the memory of statements, because the shard that it has read and its buffers
// go again. Otherwise a base that has filled a server could not return to it.
func (c *shardCopier) hasRoom() bool {
	fits := func(l admission.Level) bool { return l.RoomForWork()+min(c.readBytes, l.Limit/overdraftDivisor) >= 0 }
	return fits(c.cfg.Memory.Level()) || fits(c.cfg.Memory.LevelFor(0))
}

func (c *shardCopier) checkRoomToRead() error {
	if c.hasRoom() {
		return nil
	}
	return noMemory("the restore of %q needs more memory for one shard than the server has left of its %d MiB", c.job.Base, c.cfg.Memory.Level().Limit>>20)
}

// proposeWithRoom waits for room, and then proposes commands that cannot be refused for want of it. Repeating a refused command instead
// could apply it twice, if an earlier attempt had reached the log.
func (c *shardCopier) proposeWithRoom(ctx context.Context, to *schema.Schema, target int, commands ...replica.Proposal) error {
	group := rpc.GroupsOfBase(to)[target]
	err := c.awaitRoom(ctx, roomMidwayWait, func() error {
		err := c.member.CheckRoom([]groupID{group})
		if !isMemoryFull(err) {
			return err
		}
		if c.cfg.Memory.Level().Full && c.hasRoom() {
			return nil
		}
		return noMemory("the memory became full during the restore of %q", c.job.Base)
	})
	if err != nil {
		return err
	}
	for i := range commands {
		commands[i].Critical = true
	}
	return c.host.Propose(ctx, group, to.Base, commands...)
}

// awaitRoom repeats a check for a while if it finds the memory full.
func (o *onlineRestore) awaitRoom(ctx context.Context, patience time.Duration, check func() error) error {
	for waited := time.Duration(0); ; waited += roomEvery {
		if err := check(); !isMemoryFull(err) || waited >= patience {
			return err
		}
		o.host.PackEvents()
		if err := wait.For(ctx, roomEvery); err != nil {
			return err
		}
	}
}

func isMemoryFull(err error) bool {
	known, ok := errors.AsType[*diag.Error](err)
	return ok && known.Reason == diag.MemoryFull
}
