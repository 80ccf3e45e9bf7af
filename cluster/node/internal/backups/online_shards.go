package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/reshard"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// scratchName is a folder in the data folder with the feeds of a base that is being restored. A start removes it.
const scratchName = "restoring"

const (
	// keepAll is a bound on the bytes of a feed that none reaches.
	keepAll = 1 << 50
	// producersPerEntry keeps an entry of the log small.
	producersPerEntry = 2048
	// abandonedLoadAge is the age from which a COPY that was cut off no longer keeps its base from getting another spread. It is then
	// marked catalog.Load.Resharded.
	abandonedLoadAge = 24 * time.Hour
)

// checkSpread refuses another spread while rows are expected again that only the old groups could tell from new ones.
func (o *onlineRestore) checkSpread() error {
	from, cat := o.source.base, o.source.cat
	if o.job.Spread == 0 || o.job.Spread == from.Options.Spread {
		return nil
	}
	if !schema.ValidSpread(o.job.Spread) {
		return fmt.Errorf("a base is spread over 1, 4 or 16 groups, not %d", o.job.Spread)
	}
	for _, s := range cat.Sources(from.Base) {
		if s.HasOpenBlock() {
			return reshard.NeedsSameSpread("the source %s was storing a block of records", phrase.Name(s.Name))
		}
	}
	began := time.UnixMilli(catalog.ProducerTime(cat.NewestLoadInDoubt(from.Base)))
	if o.source.from.Time.Sub(began) < abandonedLoadAge {
		return reshard.NeedsSameSpread("a COPY that began at %s was not finished", began.UTC().Format(time.RFC3339))
	}
	return nil
}

// shardCopier fills the shards of a restored base and of its system base.
type shardCopier struct {
	*onlineRestore
	scratch     string
	copies      []*reshard.Copy // one for each of bases()
	machines    []*fsm.Machine  // of the groups that were read; their feeds stay open
	definitions live.Cache
	readBytes   int64 // of the shards that were last read
}

// newCopier returns one that must be closed.
func (o *onlineRestore) newCopier() (c *shardCopier, err error) {
	c = &shardCopier{onlineRestore: o, scratch: o.path(scratchName)}
	if o.cfg.Dir == "" {
		c.scratch, err = os.MkdirTemp("", "muster-"+scratchName)
	}
	return c, err
}

func (o *onlineRestore) copyShards(ctx context.Context) error {
	c, err := o.newCopier()
	if err != nil {
		return err
	}
	defer c.close()
	for _, b := range o.bases() {
		send := func(target int, commands [][]byte) error { return c.sendImport(ctx, b.to, target, commands) }
		c.copies = append(c.copies, reshard.New(reshard.Config{From: b.from, To: b.to, Taken: o.source.from.Time.UnixMilli(), Send: send}))
	}
	for index, group := range rpc.GroupsOfBase(o.source.base) {
		if err := c.copyGroup(ctx, index, group); err != nil {
			return err
		}
	}
	var triggers []reshard.Trigger
	old := o.source.cat.Triggers(o.source.base.Base)
	for i, t := range o.rebased.Triggers(o.target.Base) {
		triggers = append(triggers, reshard.Trigger{Trigger: t, OldID: old[i].ID})
	}
	return c.copies[0].Finish(triggers) // a system base has nothing but its rows
}

func (c *shardCopier) close() {
	for _, m := range c.machines {
		m.Close()
	}
	if err := os.RemoveAll(c.scratch); err != nil {
		c.cfg.Logger.Warn("the files of a restore could not be deleted; the next start does that", "err", err)
	}
}

func (c *shardCopier) sendImport(ctx context.Context, to *schema.Schema, target int, commands [][]byte) error {
	for _, cmd := range commands {
		if err := c.proposeWithRoom(ctx, to, target, fsm.LiveProposal(to.Base, cmd)); err != nil {
			return err
		}
	}
	return nil
}

// copyGroup copies what one group of the backup has. index is its place among the groups of the base.
func (c *shardCopier) copyGroup(ctx context.Context, index int, group groupID) error {
	machine, producers, err := c.readGroup(ctx, group)
	if err != nil {
		return err
	}
	c.readBytes = bytesIn(machine)
	if err := c.collectPersons(machine.Shard(c.source.base.Base)); err != nil {
		return err
	}
	for _, base := range c.copies {
		id := base.From.Base
		if err := base.Add(index, machine.Shard(id), machine.Live(id)); err != nil {
			return err
		}
		if err := c.copyProducers(ctx, index, base.To, producers[uint32(id)]); err != nil {
			return err
		}
	}
	return nil
}

func (c *shardCopier) readGroup(ctx context.Context, group groupID) (machine *fsm.Machine, producers map[uint32][]command.Producer, err error) {
	dir := filepath.Join(c.scratch, group.String())
	feeds := feed.Config{Dir: dir, Keep: keepAll, Logger: c.cfg.Logger}
	cfg := fsm.Config{Group: int(group), Alloc: c.cfg.Alloc, Live: live.Config{Cache: &c.definitions, Alloc: c.cfg.Alloc, Feed: feeds}}
	bases := scopeOf(c.source.cat, c.source.base).bases
	// A backup has the feeds of a group before its image.
	files := slices.DeleteFunc(slices.Clone(c.source.files), func(f backup.StoredFile) bool { return f.Group != group.String() })
	err = c.source.store.Read(ctx, files, func(f backup.File, content io.Reader) (err error) {
		if f.Feed != "" {
			stored, err := io.ReadAll(content)
			return errors.Join(err, os.MkdirAll(dir, 0o700), fsm.WriteFeedFile(dir, schema.BaseID(f.Base), f.Feed, stored))
		}
		producers, err = replica.ReadProducers(content, bases)
		if err != nil {
			return err
		}
		machine, err = fsm.ReadBases(cfg, checkedReader{content, c.checkRoomToRead}, bases)
		return err
	})
	if machine == nil {
		return nil, nil, cmp.Or(err, fmt.Errorf("the backup lacks the group %s", group))
	}
	c.machines = append(c.machines, machine)
	return machine, producers, err
}

// checkedReader ends with the first error of check.
type checkedReader struct {
	io.Reader
	check func() error
}

func (r checkedReader) Read(p []byte) (int, error) {
	if err := r.check(); err != nil {
		return 0, err
	}
	return r.Reader.Read(p)
}

// copyProducers has the new groups remember which batches an old one has had, so that a retry across the restore changes nothing.
func (c *shardCopier) copyProducers(ctx context.Context, index int, to *schema.Schema, producers []command.Producer) error {
	from := c.source.base
	sameSpread := from.Options.Spread == to.Options.Spread
	nothing := fsm.EncodeData(nil, to.Base, &change.Change{})
	var commands []replica.Proposal
	for _, p := range producers {
		// Another spread cuts a batch into other commands, unless all its rows are of one contact, as in a merge.
		switch {
		case sameSpread || p.Purpose == command.ForMerge:
		case p.Purpose == command.ForKey:
			p.Epoch = math.MaxUint32 // a retry is refused
		default:
			continue // no block comes again: see checkSpread
		}
		p.ID = c.target.Scoped(from.Scoped(p.ID))
		commands = append(commands, replica.Proposal{Kind: fsm.KindData, Payload: nothing, Producer: p})
	}
	for _, target := range reshard.TargetsOf(index, from.Options.Spread, to.Options.Spread) {
		for some := range slices.Chunk(commands, producersPerEntry) {
			if err := c.proposeWithRoom(ctx, to, target, some...); err != nil {
				return err
			}
		}
	}
	return nil
}
