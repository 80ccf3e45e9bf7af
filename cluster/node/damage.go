package node

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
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
			losses = append(losses, fmt.Sprintf("the base %s has lost a shard in group %s; restore it: muster admin backup restore --from STORE --base %[1]s --replace",
				phrase.WholeName(sch.Name), g.id))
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
