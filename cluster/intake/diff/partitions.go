package diff

import (
	"context"
	"slices"
	"strconv"

	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Partition is a property that is filled from the paths of the files.
type Partition struct {
	Name   string
	Value  string   // empty unless all files have the same
	Values []string // of all files, also of those without rows
	// IsWhole says that the paths of the statement choose no values, so that the load is of the whole table.
	IsWhole bool
}

func (e *events) isPartition(name string) bool {
	return slices.ContainsFunc(e.Partitions, func(p Partition) bool { return p.Name == name })
}

func (e *events) partitionColumns() (set match.ColumnSet) {
	for c, column := range e.columns {
		if e.isPartition(column.Name) {
			set |= match.SetOf(c)
		}
	}
	return set
}

// partitionValue returns the text or whole number that a folder has for a column of some type, or null.
func partitionValue(text string, typ schema.Type) schema.Value {
	number, err := strconv.ParseInt(text, 10, 64)
	switch {
	case text == "":
	case typ.Kind == schema.KindText:
		return schema.Value{Kind: schema.KindText, S: text}
	case typ.Kind == schema.KindInt && err == nil:
		return schema.Value{Kind: schema.KindInt, I: number}
	}
	return schema.Value{}
}

// originOfLabelFolder classifies a partition column that is no source. It is compared only where a difference cannot duplicate an event.
func (e *events) originOfLabelFolder(name string) origin {
	if o := &e.Options; name == e.idName || o.Replaces() && o.rows != ast.RowsOverlap {
		return fromFile
	}
	return fromLoad
}

// checkLeftOutFolders asks before rows are taken for stored events that may be those of another folder.
func (e *events) checkLeftOutFolders(ctx context.Context) error {
	met := e.tally.AlreadyIn + e.tally.Differing + e.tally.Replaced + e.tally.Removed
	folders := phrase.List(e.LeftOutFolders)
	isClear := met == 0 || len(e.LeftOutFolders) == 0 || e.Options.Accepted.Settles(QuestionLeftOutFolder, folders, tabular.TopicUnusedColumns)
	if isClear {
		return nil
	}
	return e.stop(ctx, doubt{
		code: QuestionLeftOutFolder, rows: rowSample{count: met}, columns: e.LeftOutFolders,
		problem: "the rows meet " + counted(met, "stored event", "stored events") + " that may be of another folder, since " + folders + " cannot be stored",
		hint:    "if the folders name stores or the like, add a property for them, and declare it in sources",
		answers: []diag.Answer{tabular.TopicUnusedColumns.Answer("label", "the folder only names an export, and does not tell events apart")},
	})
}
