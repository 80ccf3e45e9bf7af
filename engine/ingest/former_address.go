package ingest

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
)

// A row whose address nobody has belongs to the contact that had it at the row's time. The address of a merged duplicate stays its
// person's. One that a correction gave up may be a stranger's by now, so only the user knows whose a later or undated row is.

// QuestionFormerAddress is asked of such a row.
const QuestionFormerAddress diag.QuestionCode = "former_address"

// FormerHolder is a contact that has had an address.
type FormerHolder struct {
	ID       string `json:"id"`
	Until    int64  `json:"until"`               // as change.FormerAddress.Until
	MergedID string `json:"merged_id,omitempty"` // the former id of the contact that had the address, if that still leads to ID
}

// Undated is the time of a record that has none. It is later than every correction.
const Undated = change.Forever - 1

// HolderAt returns the one of some contacts that had their address at a time in ms. Its ID is empty if none or several had.
func HolderAt(holders []FormerHolder, ms int64) (holder FormerHolder, several bool) {
	for _, h := range holders {
		switch {
		case h.Until <= ms:
		case holder.ID == "" || h.Until < holder.Until:
			holder, several = h, false
		case h.Until == holder.Until && h.ID != holder.ID:
			several = true
		}
	}
	if several {
		return FormerHolder{}, true
	}
	return holder, false
}

// timeOf returns the time of a row in ms, or Undated.
func (t *mappedBatch) timeOf(row int) int64 {
	switch event := t.m.plan.Event; {
	case event != nil && !event.Object && t.times.Op(row) == change.OpSet:
		return t.times.Ints[row]
	case t.versions != nil:
		return min(t.versions[row], Undated)
	}
	return Undated
}

// byFormerAddress returns the match of a row whose address only former holders have, and may reject the row.
func (t *mappedBatch) byFormerAddress(row int, m Match) Match {
	holder, several := HolderAt(m.Former, t.timeOf(row))
	if holder.ID == "" && !several {
		givenUp := slices.MaxFunc(m.Former, func(a, b FormerHolder) int { return cmp.Compare(a.Until, b.Until) }).Until
		switch t.m.plan.FormerAddresses {
		case ast.FormerAddressesSame:
			holder, several = HolderAt(m.Former, givenUp-1)
		case ast.FormerAddressesOther:
			return m
		default:
			t.askAboutFormerAddress(row)
			return Match{}
		}
	}
	if t.former == nil {
		t.former = map[int]string{}
	}
	t.former[row] = holder.MergedID
	return Match{ID: holder.ID, Several: several}
}

func (t *mappedBatch) askAboutFormerAddress(row int) {
	if _, isBad := t.bad[row]; isBad {
		return
	}
	if t.formerQuestion == nil {
		option := func(value string) string { return fmt.Sprintf("%s = '%s'", ast.OptionFormerAddresses, value) }
		t.formerQuestion = &diag.Question{Code: QuestionFormerAddress, Answers: []diag.Answer{
			{Name: ast.FormerAddressesSame, Meaning: "they are the same people, and the file still has their old addresses", Options: option(ast.FormerAddressesSame)},
			{Name: ast.FormerAddressesOther, Meaning: "they are other people, who have these addresses now", Options: option(ast.FormerAddressesOther)},
		}}
	}
	q := t.formerQuestion
	q.RowCount++
	if len(q.Rows) < diag.MaxQuestionRows {
		q.Rows = append(q.Rows, t.b.Line[row])
	}
	reason := scalar.Quote(string(t.ids.Text(row))) + " is an address that a contact has given up; the row may be that person's or somebody else's"
	t.bad[row] = badCell{column: t.columnOf(t.m.id), reason: reason, question: q}
}

// keepPresentAddresses keeps the rows that a former address has matched from writing it back.
func (t *mappedBatch) keepPresentAddresses(c *change.Column) {
	if len(t.former) == 0 {
		return
	}
	ops := make([]change.Op, t.b.Rows)
	for i := range ops {
		if _, isFormer := t.former[i]; !isFormer {
			ops[i] = c.Op(i)
		}
	}
	c.Ops = ops
}
