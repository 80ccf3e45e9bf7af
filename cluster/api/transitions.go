package api

import (
	"context"

	livehistory "github.com/musterdb/muster/cluster/live/history"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// SELECT from names.TransitionsTable.

// segmentsOfScan returns the live segments whose transitions a scan may need.
func segmentsOfScan(scan *relational.TableScan, sch *schema.Schema) (ids []schema.SegmentID) {
	name, isNamed := scan.Sought[scan.Table.Key]
	for i := range sch.Segments {
		if seg := &sch.Segments[i]; seg.Live() && (!isNamed || seg.Name == name) {
			ids = append(ids, seg.ID)
		}
	}
	return ids
}

// transitionListing is the rows of one scan, by group.
type transitionListing struct {
	segmentNames map[schema.SegmentID]string
	groups       [][]livehistory.Listed
}

func listTransitions(ctx context.Context, x *execution, scan *relational.TableScan, sch *schema.Schema, clock int64) (*transitionListing, error) {
	l := &transitionListing{segmentNames: map[schema.SegmentID]string{}}
	for i := range sch.Segments {
		l.segmentNames[sch.Segments[i].ID] = sch.Segments[i].Name
	}
	sel := livehistory.Selection{Segments: segmentsOfScan(scan, sch), Contact: scan.Sought[names.Contact], Until: clock}
	return l, x.node.ListTransitions(ctx, sch, sel, func(rows []livehistory.Listed) error {
		const rowBytes = 56 // beside its id
		bytes := rowBytes * len(rows)
		for i := range rows {
			bytes += len(rows[i].Contact)
		}
		l.groups = append(l.groups, rows)
		return x.planMemory.add(int64(bytes))
	})
}

// EachRow calls use with the columns of each row, until it returns false. The slice is valid during the call.
func (l *transitionListing) EachRow(use func([]schema.Value) bool) {
	text := func(s string) schema.Value {
		if s == "" {
			return schema.Value{}
		}
		return schema.Value{Kind: schema.KindText, S: s}
	}
	instant := func(ms int64) schema.Value { return schema.Value{Kind: schema.KindTimestamp, I: ms} }
	var row []schema.Value
	for _, rows := range l.groups {
		for _, t := range rows {
			row = append(row[:0], text(l.segmentNames[t.Segment()]), text(t.Contact), instant(t.At), text(t.Verb()), text(t.Origin.Cause().String()), instant(t.Due))
			if !use(row) {
				return
			}
		}
	}
}
