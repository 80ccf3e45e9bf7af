package node

import (
	"cmp"
	"context"
	"crypto/rand"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Suppressed values are refused where every write passes, before it reaches a log: in writeParts and in WriteBlocks. They are
// taken out of each command after the change was cut, so that a batch which is sent again is cut as the first time.

// AttributeValue is a text of an attribute, or with the name id the id of a contact.
type AttributeValue struct {
	Attribute, Value string
}

// Suppress has every write to a base refuse rows with one of some values, also after the restore of an older backup.
func (n *Node) Suppress(ctx context.Context, sch *schema.Schema, values []AttributeValue) error {
	return n.changeSuppressions(ctx, sch, values, backup.Suppressed)
}

// Unsuppress ends Suppress.
func (n *Node) Unsuppress(ctx context.Context, sch *schema.Schema, values []AttributeValue) error {
	return n.changeSuppressions(ctx, sch, values, backup.Unsuppressed)
}

func (n *Node) changeSuppressions(ctx context.Context, sch *schema.Schema, values []AttributeValue, kind backup.EntryKind) error {
	if err := cmp.Or(n.needVersion(catalog.VersionOfOrder), n.SyncCatalog(ctx)); err != nil {
		return err
	}
	// A backup that lacks the key has the salt, and so can use the hashes that the ledger gets after it.
	known, err := n.keyedSuppressions(ctx, sch, cmp.Or(n.cat.Backups().Salt, rand.Text()))
	if err != nil {
		return err
	}
	var hashes []byte
	var entries backup.Ledger
	for _, v := range values {
		hash := known.Hash(v.Attribute, []byte(v.Value))
		entry := backup.NewEntry(kind, uint32(sch.Base), hash, n.Clock(sch))
		hashes = append(hashes, hash[:]...)
		entries = append(entries, entry[:]...)
	}
	if err := n.proposeSuppressions(ctx, sch, suppressionChange(kind, hashes)); err != nil {
		return err
	}
	return n.backups.record(ctx, func(backup.Salt) backup.Ledger { return entries })
}

func suppressionChange(kind backup.EntryKind, hashes []byte) *catalog.SuppressionChange {
	if kind == backup.Unsuppressed {
		return &catalog.SuppressionChange{Lift: hashes}
	}
	return &catalog.SuppressionChange{Add: hashes}
}

// keyedSuppressions returns the suppressions of a base, which gets a key unless it has one.
func (n *Node) keyedSuppressions(ctx context.Context, sch *schema.Schema, key string) (*catalog.Suppressions, error) {
	if known := n.cat.Suppressions(sch.Base); known != nil {
		return known, nil
	}
	if err := n.proposeSuppressions(ctx, sch, &catalog.SuppressionChange{Key: key}); err != nil {
		return nil, err
	}
	if known := n.cat.Suppressions(sch.Base); known != nil {
		return known, nil
	}
	return nil, catalog.NoBase(sch.Name, nil)
}

func (n *Node) proposeSuppressions(ctx context.Context, sch *schema.Schema, ch *catalog.SuppressionChange) error {
	_, err := n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpChangeSuppressions, Name: sch.Name, Base: sch.Base, Suppression: ch})
	return err
}

// withoutSuppressed returns a change without the rows that have a suppressed id or value, and a rejection for each of those. It
// is the change itself if it has none. Rows that only remove something always pass.
func (n *Node) withoutSuppressed(sch *schema.Schema, ch *change.Change) (*change.Change, []change.Rejection) {
	known := n.cat.Suppressions(sch.Base)
	if known.Len() == 0 {
		return ch, nil
	}
	kept := &change.Change{}
	var rejected []change.Rejection
	for i, part := range ch.Parts {
		if !addsData(part) {
			kept.Parts = append(kept.Parts, part)
			continue
		}
		suppressedIn := suppressedAttribute(known, sch, part)
		rest := change.Filter(part, func(row int) bool {
			attribute := suppressedIn(row)
			if attribute != "" {
				reason := "the " + phrase.Name(attribute) + " was suppressed when a contact was erased; UNSUPPRESS lifts that"
				rejected = append(rejected, change.Rejection{Part: i, Row: row, Reason: reason, Suppressed: true})
			}
			return attribute == ""
		})
		if rest != nil {
			kept.Parts = append(kept.Parts, rest)
		}
	}
	if len(rejected) == 0 {
		return ch, nil
	}
	return kept, rejected
}

// suppressedAttribute returns a function that names the attribute in which a row of a part has a suppressed value, or nothing.
func suppressedAttribute(known *catalog.Suppressions, sch *schema.Schema, part change.Part) func(row int) string {
	ids, codes := change.ContactIDs(part), change.ContactCodes(part)
	suppressedID := make([]bool, ids.Len())
	if known.Covers("id") {
		for i := range suppressedID {
			suppressedID[i] = known.Has("id", ids.At(i))
		}
	}
	var columns []*change.Column
	var names []string
	if upsert, ok := part.(*change.Upsert); ok {
		for i := range upsert.Cols {
			c := &upsert.Cols[i]
			if a, _ := sch.AttrByID(schema.AttrID(c.ID)); c.Type.Kind == schema.KindText && known.Covers(a.Name) {
				columns = append(columns, c)
				names = append(names, a.Name)
			}
		}
	}
	return func(row int) string {
		if codes == nil && suppressedID[row] || codes != nil && suppressedID[codes[row]] {
			return "id"
		}
		for i, c := range columns {
			if c.Op(row).Sets() && known.Has(names[i], c.Text(row)) {
				return names[i]
			}
		}
		return ""
	}
}
