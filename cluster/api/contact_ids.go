package api

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/api/internal/contactids"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// storedIDs says which contacts the ids of one request name, by the rule of identity.Registry.Spellings.
type storedIDs struct {
	plain  map[string]string // of the ids that name a contact by that form
	absent []string          // the plain forms of the ids to remove that are unknown in both
	spared []string          // see identity.Registry.SpellingsToRemove
}

func isUnplain(id string) bool { return identity.Plain(id) != id }

// findStoredIDs looks up the ids that a request keeps and those that it removes. A request that has both forms of an id tells them
// apart itself.
func findStoredIDs(ctx context.Context, registry identity.Registry, kept, removed []string) (found storedIDs, _ error) {
	if !slices.ContainsFunc(kept, isUnplain) && !slices.ContainsFunc(removed, isUnplain) {
		return found, nil
	}
	ofKept, err := registry.Spellings(ctx, kept)
	if err != nil {
		return found, err
	}
	ofRemoved, spared, err := registry.SpellingsToRemove(ctx, removed)
	if err != nil {
		return found, err
	}
	found = storedIDs{plain: map[string]string{}, spared: spared}
	ids := slices.Concat(kept, removed)
	sorted := slices.Sorted(slices.Values(ids))
	for i, spelling := range slices.Concat(ofKept, ofRemoved) {
		plain := identity.Plain(ids[i])
		switch _, isNamed := slices.BinarySearch(sorted, plain); {
		case isNamed:
		case spelling == identity.AsPlain:
			found.plain[ids[i]] = plain
		case spelling == identity.Unknown && i >= len(kept):
			found.absent = append(found.absent, plain)
		}
	}
	return found, nil
}

func (s storedIDs) of(id string) string { return cmp.Or(s.plain[id], id) }

// warn tells a writer of the first id that has named a contact by its plain form, since a new contact may have been meant.
func (s storedIDs) warn(x *execution) {
	if len(s.plain) > 0 {
		id := slices.Min(slices.Collect(maps.Keys(s.plain)))
		x.warnOf(phrase.Text(id) + " names the contact " + phrase.Text(s.plain[id]) + "; if it is somebody else, create that contact first, by a load with ids = 'exact'")
	}
}

// withStoredIDs returns the statement with the ids under which its contacts are stored, and gives the execution its parameters.
func withStoredIDs(ctx context.Context, x *execution, t *parsed) (*parsed, error) {
	sch, exists := x.node.FindSchema(x.req.Base)
	if !exists {
		return t, nil
	}
	places := contactids.Find(t.stmt, sch)
	if !slices.ContainsFunc(places, func(p contactids.Place) bool { return slices.ContainsFunc(p.IDs(x.req.Params), isUnplain) }) {
		return t, nil
	}
	sch, err := x.schema() // which checks the caller's access
	if err != nil {
		return nil, err
	}
	kept, removed := contactids.All(places, x.req.Params)
	found, err := findStoredIDs(ctx, identity.Of(x.node, sch), kept, removed)
	if err != nil {
		return nil, err
	}
	if len(found.spared) > 0 {
		id := found.spared[0]
		x.warnOf(phrase.Text(id) + " was removed before, and " + phrase.Text(identity.Plain(id)) + " is another contact, which stays; to remove that one, name it exactly")
	}
	if len(found.plain)+len(found.absent) == 0 {
		return t, nil
	}
	if ast.TraitsOf(t.stmt).Changes() {
		found.warn(x)
	}
	// Other executions may share the tree.
	t, err = parseAgain(x, t.trees)
	if err != nil {
		return nil, err
	}
	x.req.Params = contactids.Replace(t.stmt, contactids.Find(t.stmt, sch), x.req.Params, found.of)
	if erasure, deletes := t.stmt.(*ast.DeleteContact); deletes && erasure.Now {
		eraseAlso(erasure, found.absent)
	}
	x.tree = t
	return x.tree, nil
}

// eraseAlso adds ids to an erasure. A contact that was deleted before may be on the disks under either form of its id.
func eraseAlso(erasure *ast.DeleteContact, ids []string) {
	room := max(0, write.MaxDeletedIDs-len(erasure.IDs()))
	for _, id := range ids[:min(len(ids), room)] {
		erasure.More = cmp.Or(erasure.More, &ast.IDList{})
		erasure.More.IDs = append(erasure.More.IDs, &ast.Literal{Kind: ast.LitText, Text: id, At: erasure.ID.Span()})
	}
}

// setStoredIDs is withStoredIDs for the rows of an INSERT.
func setStoredIDs(ctx context.Context, registry identity.Registry, p *write.InsertPlan, rows [][]schema.Value) (storedIDs, error) {
	column := p.Position(p.Key()[0])
	if p.Lookup != nil || column < 0 || !slices.ContainsFunc(rows, func(row []schema.Value) bool { return isUnplain(row[column].S) }) {
		return storedIDs{}, nil
	}
	var ids []string
	for _, row := range rows {
		// Many events may have one contact, so only rows of contacts tell two forms apart.
		if id := row[column].S; p.IsContacts() || isUnplain(id) {
			ids = append(ids, id)
		}
	}
	found, err := findStoredIDs(ctx, registry, ids, nil)
	for _, row := range rows {
		row[column].S = found.of(row[column].S)
	}
	return found, err
}
