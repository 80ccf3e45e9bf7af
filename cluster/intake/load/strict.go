package load

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
)

// A strict load changes no column. It begins with a dry run over all its rows, and stops if the file has another shape than the base
// and the mapping: a column that is new or needs a wider type, or a key of JSON that the mapping names and no row has.

// strictLoad is what the runs of a strict COPY share.
type strictLoad struct {
	hashes []uint64 // of the batches that the dry run has read
}

var errChangedSinceCheck = diag.New(diag.Conflict, diag.Span{}, "the file or the schema has changed since the strict COPY checked them").
	WithHint("run the statement again once the file is written")

// checkStrictly performs that dry run. It returns nil for a COPY that is not strict.
func checkStrictly(ctx context.Context, cfg Config, file *input) (*strictLoad, error) {
	opt, err := readOptions(cfg.Stmt.Options)
	if err != nil || !opt.strict {
		return nil, err
	}
	if err := file.makeRereadable(); err != nil {
		return nil, err
	}
	cfg.strict = &strictLoad{}
	cfg.Draw = nil
	if cfg.missing != nil { // the real run collects the keys again
		cfg.missing = new(*cfg.missing)
	}
	dry := newLoader(cfg, file, newReport(), nil)
	dry.isPreflight = true
	if err := dry.load(ctx); err != nil {
		return nil, withAdviceOnLostColumn(err, cfg.Stmt)
	}
	points := dry.undeclaredColumns()
	if !slices.Contains(opt.accepted, tabular.TopicEmptyColumns) {
		for _, key := range dry.absentKeys() {
			points = append(points, strictPoint{absentKeyNote(key), fmt.Sprintf("WITH (accept = '%s') -- if it is optional", tabular.TopicEmptyColumns)})
		}
	}
	// The only line of a file may be a row, whose values would be taken for unknown columns.
	if reader, isOne := dry.reader.(*tabular.Reader); isOne && reader.OnlyHeader() {
		if n := reader.HeaderNotice(onlyTop); n.Choices != nil {
			points = append(points, strictPoint{n.Text, "WITH (header = true)\n    or WITH (header = false)"})
		}
	}
	if len(points) > 0 {
		// The whole mapping alone stops nothing, since a job that takes its columns by * is valid.
		return cfg.strict, strictRefusal(append(points, dry.wholeMapping()...))
	}
	if cfg.missing != nil {
		_, err = cfg.missing.count(ctx)
	}
	return cfg.strict, err
}

// checkBatch records a batch of that dry run, and fails where the real run would stop.
func (l *loader) checkBatch(batch *tabular.Batch, mapped *ingest.Result) error {
	if l.strict == nil || !l.isPreflight {
		return nil
	}
	if len(mapped.Rejected) > 0 && !l.Stmt.SkipBad {
		return l.badRow(mapped.Rejected[0], 1)
	}
	l.strict.hashes = append(l.strict.hashes, batch.Hash)
	return nil
}

// hasChanged says whether a batch is not the one that was checked. batch is nil after the last, and s may be nil.
func (s *strictLoad) hasChanged(number uint64, batch *tabular.Batch) bool {
	switch {
	case s == nil:
		return false
	case number >= uint64(len(s.hashes)):
		return batch != nil
	}
	return batch == nil || batch.Hash != s.hashes[number]
}

// strictPoint is a reason to stop a strict load, with the statement or clause that ends it.
type strictPoint struct{ text, remedy string }

func strictRefusal(points []strictPoint) error {
	var advice strings.Builder
	for _, p := range points {
		advice.WriteString("\n    -- " + p.text + "\n    " + p.remedy)
	}
	return diag.New(diag.Invalid, diag.Span{}, "the columns of the file are not those that a strict COPY expects, so nothing was changed").
		WithHint("settle each point, by running its statement or by adding to the COPY, and run that again:%s", advice.String())
}
