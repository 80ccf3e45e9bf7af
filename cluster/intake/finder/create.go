package finder

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/storage/schema"
)

// IsAddress says whether a folded text looks like an e-mail address or a telephone number. A placeholder such as "n/a" or "000000" must not
// pass: it would make one contact of many people.
func IsAddress(text string) bool {
	const minDigits = 6
	if local, domain, found := strings.Cut(text, "@"); found {
		return local != "" && strings.Contains(domain, ".")
	}
	digits := strings.Map(func(r rune) rune {
		if r < '0' || r > '9' {
			return -1
		}
		return r
	}, text)
	return len(digits) >= minDigits && strings.Trim(digits, digits[:1]) != ""
}

// idAttempts bounds the ids derived from one address. A further id is needed whenever the previous id's contact has changed its
// address.
const idAttempts = 8

// newIDBytes is how much of a hash a new id has.
const newIDBytes = 12

// IsNewID says whether an id has the form of those that NewIDs returns.
func IsNewID(id string) bool {
	digits, hasLetter := strings.CutPrefix(id, "a")
	return hasLetter && len(digits) == 2*newIDBytes && strings.Trim(digits, "0123456789abcdef") == ""
}

// NewIDs returns a new contact id for each folded address, omitting addresses whose candidate ids are all taken. Ids are
// deterministic, so concurrent or repeated writers create only one contact per address. They are hashes because ids are never
// masked.
func NewIDs(ctx context.Context, n *node.Node, sch *schema.Schema, attr schema.AttrID, addresses []string) (map[string]string, error) {
	free := make(map[string]string, len(addresses))
	for attempt := 0; attempt < idAttempts && len(addresses) > 0; attempt++ {
		ids := make([]string, len(addresses))
		for i, address := range addresses {
			sum := sha256.Sum256(fmt.Appendf(nil, "new/%d/%d/%s", sch.OriginID(), attempt, address))
			ids[i] = fmt.Sprintf("a%x", sum[:newIDBytes]) // the letter keeps spreadsheets from reading a number
			free[address] = ids[i]
		}
		var taken []string
		err := n.Scalars(ctx, sch, ids, []schema.AttrID{attr}, func(i int, v []node.Scalar) {
			if v[0].S != "" && Folded(v[0].S) != addresses[i] {
				taken = append(taken, addresses[i])
				delete(free, addresses[i])
			}
		})
		if err != nil {
			return nil, err
		}
		addresses = taken
	}
	return free, nil
}

// Claim makes finding or creating a contact one atomic step. ids has the id that the caller would give to the new contact of each
// folded address. Where another writer was first, Claim puts that writer's id in its place; the contact may not exist yet.
func Claim(ctx context.Context, n *node.Node, sch *schema.Schema, attr schema.AttrID, ids map[string]string) error {
	if len(ids) == 0 || !NeedsClaims(n, sch) {
		return nil
	}
	registry := identity.Of(n, sch)
	addresses := slices.Collect(maps.Keys(ids))
	keys := make([]identity.Key, len(addresses))
	wished := make([]string, len(addresses))
	for i, address := range addresses {
		keys[i] = identity.Address(sch.Base, address)
		wished[i] = ids[address]
	}
	wished, err := registry.Current(ctx, wished)
	if err != nil {
		return err
	}
	claims, err := registry.Claim(ctx, keys, wished)
	if err != nil {
		return err
	}
	// A claim has lapsed if its contact has another address by now.
	owners := make([]string, len(claims))
	for i := range claims {
		owners[i] = claims[i].Owner
	}
	lapsed := make([]identity.Key, len(keys))
	err = n.Scalars(ctx, sch, owners, []schema.AttrID{attr}, func(i int, v []node.Scalar) {
		if v[0].S != "" && Folded(v[0].S) != addresses[i] {
			lapsed[i] = keys[i]
		}
	})
	if err != nil {
		return err
	}
	// This is a compare-and-swap, because another writer may have renewed the claim meanwhile.
	renewed, err := registry.Update(ctx, lapsed, func(i int, stored identity.Entry) identity.Entry {
		if stored.Owner == "" || stored.Owner == owners[i] {
			stored.Owner = wished[i]
		}
		return stored
	})
	for i := range renewed {
		if winner := cmp.Or(renewed[i].Owner, owners[i]); winner != wished[i] {
			ids[addresses[i]] = winner
		}
	}
	return err
}

// NeedsClaims says whether a source makes contacts or leads of addresses in a base. Loads alone need no claims, since all derive the same ids.
func NeedsClaims(n *node.Node, sch *schema.Schema) bool {
	return slices.ContainsFunc(n.Catalog().Sources(sch.Base), func(src *catalog.Source) bool {
		return src.CreatesByAddress() || src.Options[catalog.OptionAddress] != ""
	})
}

// nameNewContacts assigns new contact ids to the rows with unknown addresses.
func (f *Finder) nameNewContacts(ctx context.Context, s *search, found []ingest.Match) error {
	if s.attr.Type.Kind != schema.KindText {
		return nil
	}
	rowsOf := map[string][]int{}
	for i, m := range found {
		if address := Folded(s.Values[i]); m.IsNobody() && IsAddress(address) {
			rowsOf[address] = append(rowsOf[address], i)
		}
	}
	addresses := slices.Collect(maps.Keys(rowsOf))
	erased, err := identity.Of(f.node, s.sch).ErasuresOfAddresses(ctx, addresses)
	if err != nil {
		return err
	}
	ids, err := NewIDs(ctx, f.node, s.sch, s.attr.ID, addresses)
	if err == nil && !s.DryRun {
		err = Claim(ctx, f.node, s.sch, s.attr.ID, ids)
	}
	for address, id := range ids {
		for _, i := range rowsOf[address] {
			found[i].ID = id
			found[i].ErasedAt = erased[address]
		}
	}
	return err
}
