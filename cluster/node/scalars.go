package node

import (
	"context"
	"maps"

	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// The reads of this file take many contacts by their ids, with one call to each node.

// Scalar is a TEXT in S, or an INT or a TIMESTAMP in I. Null is the zero value.
type Scalar struct {
	S string
	I int64
}

type scalarsRequest struct {
	IDs   []string
	Attrs []schema.AttrID
}

// foundScalars has the values of the contacts at some indexes of the request, one contact after another.
type foundScalars struct {
	Indexes []int
	Values  []Scalar
}

var scalarsInspection = inspection[scalarsRequest, foundScalars]{"scalars", readScalars}

func readScalars(_ context.Context, in inspected, q scalarsRequest) (found foundScalars, err error) {
	const usualFinds = 256 // a load asks for thousands of ids, and finds next to none
	found.Values = make([]Scalar, 0, min(len(q.IDs), usualFinds)*len(q.Attrs))
	var buf column.TextBuffer
	err = in.eachContact(q.IDs, func(i int, view *storage.View, row uint32) {
		found.Indexes = append(found.Indexes, i)
		for _, attr := range q.Attrs {
			var v Scalar
			switch c, at := view.Cell(attr, row); {
			case c == nil:
			case c.Type().Kind == schema.KindText:
				v.S = string(c.TextIn(&buf, at))
			default:
				v.I = c.Int(at)
			}
			found.Values = append(found.Values, v)
		}
	})
	return found, err
}

// Scalars calls each with the values of some attributes, for the index of every id that a contact has. The types of the attributes
// must be those of a Scalar, and never change.
func (n *Node) Scalars(ctx context.Context, sch *schema.Schema, ids []string, attrs []schema.AttrID, each func(i int, values []Scalar)) error {
	if len(ids) == 0 {
		return nil
	}
	fragments, err := scalarsInspection.read(ctx, n, groupsOfContacts(ids, sch), sch, scalarsRequest{ids, attrs})
	for _, found := range fragments {
		for k, i := range found.Indexes {
			each(i, found.Values[k*len(attrs):][:len(attrs)])
		}
	}
	return err
}

var hashesInspection = inspection[[]string, map[string]uint64]{"hashes", func(_ context.Context, in inspected, ids []string) (map[string]uint64, error) {
	hashes := map[string]uint64{}
	return hashes, in.eachContact(ids, func(i int, view *storage.View, row uint32) { hashes[ids[i]] = view.ContactHash(row) })
}}

// Hashes returns what change.Delete compares, by the ids of the contacts that there are.
func (n *Node) Hashes(ctx context.Context, sch *schema.Schema, ids []string) (map[string]uint64, error) {
	all := make(map[string]uint64, len(ids))
	if len(ids) == 0 {
		return all, nil
	}
	fragments, err := hashesInspection.read(ctx, n, groupsOfContacts(ids, sch), sch, ids)
	for _, hashes := range fragments {
		maps.Copy(all, hashes)
	}
	return all, err
}
