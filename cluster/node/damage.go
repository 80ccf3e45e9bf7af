package node

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/query/phrase"
)

// A group knows its files, and the catalog the names of bases. These functions join the two, so that an operator knows what to restore.

// withDamagedBase adds to the error of a data group's start whose shard is damaged, if it is that of one base.
func withDamagedBase(cat *catalog.Catalog, err error) error {
	damage, isDamage := errors.AsType[*replica.DamageError](err)
	if !isDamage {
		return err
	}
	sch := tenantIn(cat, fsm.BaseOfPart(damage.Part))
	if sch == nil {
		return err
	}
	return fmt.Errorf("%w; the file belongs to the base %s, and with --recover it costs only that base's shard", err, phrase.Name(sch.Name))
}

// lossesOf names the bases that have lost data in the start of a group.
func lossesOf(cat *catalog.Catalog, g *dataGroup) (losses []string) {
	if g.hasLosses && len(g.sm.Lost()) == 0 { // the damage was in a file that the group's shards share
		if names := basesIn(cat, g.id); len(names) > 0 {
			return []string{fmt.Sprintf("these bases may have lost writes in group %s: %s", g.id, strings.Join(names, ", "))}
		}
	}
	for _, base := range g.sm.Lost() {
		if sch := tenantIn(cat, base); sch != nil {
			what := "its transitions, its waiting mails and perhaps recent writes"
			if g.sm.HasLostShard(base) {
				what = "a shard"
			}
			losses = append(losses, fmt.Sprintf("the base %s has lost %s in group %s", phrase.WholeName(sch.Name), what, g.id))
		}
	}
	return losses
}

// basesIn names the bases that have a shard in a group.
func basesIn(cat *catalog.Catalog, id groupID) (names []string) {
	for _, sch := range cat.Bases() {
		if !catalog.IsHidden(sch.Name) && slices.Contains(groupsOfBase(sch), id) {
			names = append(names, phrase.WholeName(sch.Name))
		}
	}
	return names
}

// losses records in the marker what a start with Config.Recover could not bring back. Each loss is written at once, because a group
// next replaces its damaged files, and no later start would notice it. The keeper of backups raises the alarm, and ends it.
type losses struct {
	node    *Node
	failure atomic.Pointer[error]
}

func (l *losses) add(what string) {
	l.record(func(all *datadir.Losses) { all.Notes = withElement(all.Notes, what) })
}

// addLostShards records the bases that are to be restored.
func (l *losses) addLostShards() {
	for _, g := range l.node.locals() {
		for _, base := range g.sm.Lost() {
			if sch := tenantIn(l.node.cat, base); sch != nil {
				l.record(func(all *datadir.Losses) { all.Bases = withElement(all.Bases, sch.Base) })
			}
		}
	}
}

func (l *losses) record(edit func(*datadir.Losses)) {
	err := l.node.marker.Update(func(m *datadir.Marker) {
		next := datadir.Losses{Since: l.node.cfg.Clock()}
		if m.Losses != nil {
			next = *m.Losses
		}
		edit(&next)
		m.Losses = &next
	})
	if err != nil {
		l.failure.Store(&err)
	}
}

// unrecorded fails a start whose losses would raise no alarm.
func (l *losses) unrecorded() error {
	if err := l.failure.Load(); err != nil {
		return fmt.Errorf("--recover has given data up, as the log says, and cannot record that: %w; fix that, and restore from a backup before you make another", *err)
	}
	return nil
}

func (l *losses) list() []string {
	if all := l.node.marker.Read().Losses; all != nil {
		return slices.Clone(all.Notes)
	}
	return nil
}

// withElement returns a list that has an element, and leaves the given one unchanged.
func withElement[T comparable](list []T, element T) []T {
	if slices.Contains(list, element) {
		return list
	}
	return append(slices.Clip(list), element)
}
