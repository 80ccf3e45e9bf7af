package finder

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A repeated event is recognised only among those of its contact. If its address has gone to another contact since it was stored, it
// would be stored again. So a row goes to a former holder of its address instead, if that one has its event and the present one has not.
// Only an event from before the move counts: afterwards both contacts may well have equal ones.

// Repeats are events that have found their contacts by an address, and may be stored already.
type Repeats struct {
	Rows *change.Track
	// Holders returns who has had the address of a row.
	Holders func(row int) []ingest.FormerHolder
	// Candidates compares some of the rows, under other contacts, with the stored events.
	Candidates func(*change.Track) (*match.Candidates, error)

	OnlyByID bool // the time and the values of a row identify no event
	Undated  bool // the times of the rows are those of their arrival
}

// How well the best stored event of a contact fits a row.
const (
	fitsNot = iota
	fitsButDiffers
	fitsExactly
)

// KeepOwners gives rows to the former holders that have their events.
func (r Repeats) KeepOwners() error {
	// Each row in doubt is tried under its contact, and then under each former holder.
	var rows []uint32
	var tried []ingest.FormerHolder
	for row, ms := range r.Rows.Times {
		for _, h := range r.Holders(row) {
			present := string(r.Rows.Contact(row))
			if h.ID == present || h.Until <= ms && !r.Undated {
				continue
			}
			if len(rows) == 0 || rows[len(rows)-1] != uint32(row) {
				rows, tried = append(rows, uint32(row)), append(tried, ingest.FormerHolder{ID: present, Until: change.Forever})
			}
			rows, tried = append(rows, uint32(row)), append(tried, h)
		}
	}
	if rows == nil {
		return nil
	}
	trials := change.Pick(r.Rows, rows).(*change.Track)
	change.Reassign(trials, func(i int, _ []byte) []byte { return []byte(tried[i].ID) })
	found, err := r.Candidates(trials)
	if err != nil {
		return err
	}
	owners, best := map[int]string{}, map[int]int{}
	for i, row := range rows {
		if fit := r.fitOf(found, i, trials.Times[i], tried[i].Until); fit > best[int(row)] {
			owners[int(row)], best[int(row)] = tried[i].ID, fit
		}
	}
	change.Reassign(r.Rows, func(row int, id []byte) []byte {
		if owner, isStored := owners[row]; isStored {
			return []byte(owner)
		}
		return id
	})
	return nil
}

// fitOf judges the candidates of a row with a time in ms, at a contact that had the address until some other.
func (r Repeats) fitOf(found *match.Candidates, row int, ms, until int64) int {
	group := found.Group[row]
	if group == match.NoGroup || r.OnlyByID && !found.ByID[group] {
		return fitsNot
	}
	if found.Twin[row] && ms < until {
		return fitsExactly
	}
	from, to := found.Events(group)
	mayBeIt := func(stored int64) bool { return stored < until && (found.ByID[group] || stored == ms) }
	if slices.ContainsFunc(found.Times[from:to], mayBeIt) {
		return fitsButDiffers
	}
	return fitsNot
}

// KeepOwnersOfIDs is Repeats.KeepOwners for rows that only their event ids identify. addresses has the value of attr for each.
func KeepOwnersOfIDs(ctx context.Context, n *node.Node, sch *schema.Schema, attr schema.Attribute, rows *change.Track, addresses []string) error {
	folded := make([]string, len(addresses))
	for row, address := range addresses {
		if rows.EventIDs[row] != 0 {
			folded[row] = Folded(address)
		}
	}
	holders, err := PossibleOwners(ctx, n, sch, attr, folded)
	if err != nil || len(holders) == 0 {
		return err
	}
	return Repeats{
		Rows: rows, OnlyByID: true, Undated: rows.IDCheck != nil && !rows.IDCheck.ComparesTimes,
		Holders:    func(row int) []ingest.FormerHolder { return holders[folded[row]] },
		Candidates: func(trials *change.Track) (*match.Candidates, error) { return candidatesByID(ctx, n, sch, trials) },
	}.KeepOwners()
}

func candidatesByID(ctx context.Context, n *node.Node, sch *schema.Schema, rows *change.Track) (*match.Candidates, error) {
	bare := &change.Track{Event: rows.Event, IDs: rows.IDs, Codes: rows.Codes, Times: rows.Times, EventIDs: rows.EventIDs}
	all := match.NoCandidates(rows.Rows())
	spread := sch.Options.Spread
	for shard, own := range change.RowsByShard(bare, spread, func(id []byte) int { return change.GroupOf(id, spread) }) {
		if len(own) == 0 {
			continue
		}
		q := &match.Question{Kind: match.AskEvents, Spec: match.Spec{Event: rows.Event, ByID: true}}
		q.Add(change.Pick(bare, own))
		answer, err := n.Compare(ctx, sch, shard, q)
		if err != nil {
			return nil, err
		}
		all.Insert(&answer.Candidates, own)
	}
	return &all, nil
}
