package node

import (
	"cmp"
	"context"
	"crypto/rand"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// An erasure can suppress a contact's id or e-mail address, so that no later import brings the person back. The catalog keeps keyed
// hashes of such values. Every write is checked against them before it reaches a log, in writeParts or WriteBlocks. The rows are removed
// after the change was split into commands, so that a batch which is sent again is split as it was the first time.

// AttributeValue is a text of an attribute, or with the name id the id of a contact.
type AttributeValue struct {
	Attribute, Value string
}

// Suppress has every write to a base refuse rows with one of some values, also after the restore of an older backup.
func (n *Node) Suppress(ctx context.Context, sch *schema.Schema, values []AttributeValue) error {
	for page := range slices.Chunk(values, erasedIDsPerCommand) {
		if err := n.changeSuppressions(ctx, sch, page, backup.Suppressed); err != nil {
			return err
		}
	}
	return nil
}

// Unsuppress ends Suppress.
func (n *Node) Unsuppress(ctx context.Context, sch *schema.Schema, values []AttributeValue) error {
	return n.changeSuppressions(ctx, sch, values, backup.Unsuppressed)
}

func (n *Node) changeSuppressions(ctx context.Context, sch *schema.Schema, values []AttributeValue, kind backup.EntryKind) error {
	if err := n.SyncCatalog(ctx); err != nil {
		return err
	}
	// A new key is the backups' salt. So a backup that is older than the key can still use the hashes that the backups' ledger of
	// erasures gets later.
	known, err := n.keyedSuppressions(ctx, sch, cmp.Or(n.cat.Backups().Salt, rand.Text()))
	if err != nil {
		return err
	}
	var hashes []byte
	var entries backup.Ledger
	for _, v := range values {
		for _, hash := range known.AllHashes(v.Attribute, []byte(v.Value)) {
			entry := backup.NewEntry(kind, uint32(sch.LedgerID()), hash, n.Clock(sch))
			hashes = append(hashes, hash[:]...)
			entries = append(entries, entry[:]...)
		}
	}
	if err := n.proposeSuppressions(ctx, sch, suppressionChange(kind, hashes)); err != nil {
		return err
	}
	// The stores of backups get the change too, so that a restore repeats it.
	return n.backups.Record(ctx, func(backup.Salt) backup.Ledger { return entries })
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
	// The key was accepted and is gone, so the base was dropped meanwhile.
	return nil, catalog.NoBase(sch.Name, nil)
}

func (n *Node) proposeSuppressions(ctx context.Context, sch *schema.Schema, ch *catalog.SuppressionChange) error {
	_, err := n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpChangeSuppressions, Name: sch.Name, Base: sch.Base, Suppression: ch})
	return err
}

// SuppressedReason says why a row is refused that has a suppressed value in an attribute, or in id.
func SuppressedReason(attribute string) string {
	return "the " + phrase.Name(attribute) + " was suppressed when a contact was erased; UNSUPPRESS lifts that"
}

// withoutSuppressed returns a change without its SuppressedRows, and a rejection for each of those. It is the change itself if it has none.
func (n *Node) withoutSuppressed(ctx context.Context, sch *schema.Schema, ch *change.Change) (*change.Change, []change.Rejection, error) {
	if n.cat.Suppressions(sch.Base).Len() == 0 {
		return ch, nil, nil
	}
	kept := &change.Change{}
	var rejected []change.Rejection
	for i, part := range ch.Parts {
		suppressed, err := n.SuppressedRows(ctx, sch, part)
		if err != nil {
			return nil, nil, err
		}
		if len(suppressed) > 0 {
			part = change.Filter(part, func(row int) bool {
				attribute, refused := suppressed[row]
				if refused {
					rejected = append(rejected, change.Rejection{Part: i, Row: row, Reason: SuppressedReason(attribute), Suppressed: true})
				}
				return !refused
			})
		}
		if part != nil {
			kept.Parts = append(kept.Parts, part)
		}
	}
	if len(rejected) == 0 {
		return ch, nil, nil
	}
	return kept, rejected, nil
}

// SuppressedRows returns the rows of a part that would bring a suppressed id or value in, each with the name of the attribute. A
// contact that has the value already is another person than the erased one, so its rows pass. So do rows that only remove something.
func (n *Node) SuppressedRows(ctx context.Context, sch *schema.Schema, part change.Part) (map[int]string, error) {
	known := n.cat.Suppressions(sch.Base)
	if known.Len() == 0 || !change.AddsData(part) {
		return nil, nil
	}
	suppressed := rowsOfSuppressedIDs(known, part)
	upsert, ok := part.(*change.Upsert)
	if !ok {
		return suppressed, nil
	}
	for i := range upsert.Cols {
		c := &upsert.Cols[i]
		attr := attributeOfColumn(sch, c.ID)
		if !known.Covers(attr.Name) {
			continue
		}
		var rows []int
		var contacts, values []string
		ids := change.ContactIDs(upsert)
		for row := range ids.Len() {
			for text := range WrittenTexts(c, row) {
				if suppressed[row] == "" && known.Has(attr.Name, text) {
					rows = append(rows, row)
					contacts = append(contacts, string(ids.At(row)))
					values = append(values, string(text))
				}
			}
		}
		// Only rows with a suppressed value cost a read of what their contacts have.
		has, err := n.HaveSuppressed(ctx, sch, attr, contacts, values)
		if err != nil {
			return nil, err
		}
		for k, row := range rows {
			if !has[k] {
				suppressed[row] = attr.Name
			}
		}
	}
	return suppressed, nil
}

// attributeOfColumn returns the attribute that a column writes, even if the column was made before a change of its type.
func attributeOfColumn(sch *schema.Schema, id uint32) schema.Attribute {
	if conversion, converted := sch.Conversion(0, id); converted {
		id = conversion.To
	}
	attr, _ := sch.AttrByID(schema.AttrID(id))
	return attr
}

// WrittenTexts yields what a column gives a row, as TextsOf has it.
func WrittenTexts(c *change.Column, row int) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		switch op := c.Op(row); {
		case c.Type.Kind == schema.KindSet && (op.Sets() || op == change.OpAdd):
			for i := range c.SetLen(row) {
				if !yield(c.SetElem(row, i)) {
					return
				}
			}
		case c.Type.Kind == schema.KindText && op.Sets():
			yield(c.Text(row))
		case op.Sets():
			setting := *c
			setting.Ops = nil
			yield([]byte(TextsOf(setting.Stored(row))[0]))
		}
	}
}

// TextsOf returns a value as suppressions know it. An attribute can get another type after one of its texts was suppressed, so each
// element of a set counts, and a number by its digits.
func TextsOf(v schema.Value) []string {
	switch v.Kind {
	case schema.KindSet:
		return v.Set
	case schema.KindFloat:
		return []string{strconv.FormatFloat(v.F, 'f', -1, 64)}
	}
	text := string(scalar.AppendText(nil, v))
	if v.Kind == schema.KindDecimal && strings.Contains(text, ".") {
		text = strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
	}
	return []string{text}
}

// rowsOfSuppressedIDs is SuppressedRows for the ids of the contacts alone.
func rowsOfSuppressedIDs(known *catalog.Suppressions, part change.Part) map[int]string {
	rows := map[int]string{}
	if !known.Covers("id") {
		return rows
	}
	ids := change.ContactIDs(part)
	codes := change.ContactCodes(part)
	suppressed := make([]bool, ids.Len())
	for i := range suppressed {
		suppressed[i] = known.Has("id", ids.At(i))
	}
	for row := range change.PartRowCount(part) {
		// A part lists its ids either once for each row, or once each, with a code in each row.
		id := row
		if codes != nil {
			id = int(codes[row])
		}
		if suppressed[id] {
			rows[row] = "id"
		}
	}
	return rows
}

// HaveSuppressed says of each of some contacts whether it has the suppressed value of the same index in an attribute.
func (n *Node) HaveSuppressed(ctx context.Context, sch *schema.Schema, attr schema.Attribute, contacts, values []string) ([]bool, error) {
	has := make([]bool, len(contacts))
	if len(contacts) == 0 {
		return has, nil
	}
	known := n.cat.Suppressions(sch.Base)
	isValue := func(i int, stored string) bool {
		return known.Hash(attr.Name, []byte(stored)) == known.Hash(attr.Name, []byte(values[i]))
	}
	if attr.Type.Kind == schema.KindText {
		err := n.Scalars(ctx, sch, contacts, []schema.AttrID{attr.ID}, func(i int, stored []Scalar) { has[i] = isValue(i, stored[0].S) })
		return has, err
	}
	for i, id := range contacts {
		contact, _, err := n.Contact(ctx, sch, id, n.Clock(sch), 0)
		if err != nil {
			return nil, err
		}
		for _, a := range contact.Attrs {
			if a.ID == attr.ID {
				has[i] = slices.ContainsFunc(TextsOf(a.Value), func(stored string) bool { return isValue(i, stored) })
			}
		}
	}
	return has, nil
}
