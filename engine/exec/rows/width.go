package rows

import (
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

const (
	// maxVectors is the number of items that get vectors. Each holds up to vectorBytes while a source is copied.
	maxVectors  = 64
	vectorBytes = 1 << 20
	// textVectorsBytes is what the vectors of computed texts hold together at most.
	textVectorsBytes = 48 << 20
	// columnBytes is about what a column takes beside its cells: its program, its array and its place in a message.
	columnBytes = 2 << 10
	// OrdinaryBytes is CopyBytes of stored columns: a batch as it grows, and its encoded form.
	OrdinaryBytes = 3 * answer.MaxBatchBytes
)

// vectorsOf returns how many items of a plan may have vectors. The others are evaluated row by row.
func vectorsOf(q *plan.Query) int {
	return int(max(1, min(maxVectors, answer.BudgetOf(q)/4/vectorBytes)))
}

// hasTextVectors says whether a plan's budget has room for vectors of computed texts.
func hasTextVectors(q *plan.Query) bool { return answer.BudgetOf(q) >= 2*textVectorsBytes }

// CopyBytes returns about the most memory that it takes to make one batch of a plan's rows and to send it.
func CopyBytes(q *plan.Query) int64 {
	var computed, texts int64 // the stored texts of a row are bounded, so texts counts those that are computed or named again
	stored := map[any]bool{}
	for _, it := range q.Items {
		var column any
		switch x := it.X.(type) {
		case *plan.Attr:
			column = x.ID
		case *plan.Prop:
			column = x.Name
		case *plan.Const: // it has no vector of its own
		default:
			computed++
		}
		if kind := it.X.Type().Kind; kind == schema.KindText || kind == schema.KindSet {
			if column == nil || stored[column] {
				texts++
			}
			stored[column] = true
		}
	}
	vectors, row := min(computed, int64(vectorsOf(q)))*vectorBytes, min(texts*schema.MaxTextBytes, answer.RowBudget(q))
	return OrdinaryBytes + int64(len(q.Items))*columnBytes + vectors + row
}
