package load

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/intake/rowhash"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
)

// A strict load begins with a dry run over all its rows, and fails at any notice that is no outcome and is not accepted. So a
// new warning stops it without being known here. The real run checks again, since the base or the file may have changed in between.

// strictLoad is what the runs of a strict COPY share.
type strictLoad struct {
	accepted []tabular.Topic
	hashes   []uint64 // of the batches that the dry run has read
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
	cfg.strict = &strictLoad{accepted: opt.accepted}
	cfg.Draw = nil
	if cfg.missing != nil { // the real run collects the keys again
		cfg.missing = new(*cfg.missing)
	}
	dry := newLoader(cfg, file, newReport(), nil)
	dry.isPreflight = true
	if err := dry.load(ctx); err != nil {
		return nil, withAdviceOnLostColumn(err, cfg.Stmt)
	}
	dry.noteChangedFile()
	// Columns come first, because the other declarations name them.
	notices := slices.Concat(dry.undeclaredColumns(), dry.report.notices())
	if slices.ContainsFunc(notices, cfg.strict.stopsAt) {
		// This alone stops nothing, since a job that takes its columns by * is valid.
		return cfg.strict, cfg.strict.check(append(notices, dry.wholeMapping()...))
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
	l.content = rowhash.Pair(l.content, batch.Hash)
	return nil
}

// noteChangedFile foresees that an interrupted load would store its rows again.
func (l *loader) noteChangedFile() {
	if l.cutOff == nil || l.restarts || l.traced || !l.isPositional() {
		return
	}
	announced, read := l.cutOff.Hashes, l.strict.hashes
	if !slices.Equal(announced, read[:min(len(read), len(announced))]) {
		l.report.noteOn(tabular.TopicRepeatedRows, "the file has changed since a load of it was cut off, whose rows stay; it would be read from its first row")
	}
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

// approve is diff.Config.Approve. The dry run goes on, to report all its notices together.
func (l *loader) approve(notices []tabular.Notice) error {
	if l.isPreflight {
		return nil
	}
	return l.strict.check(notices)
}

// check returns the refusal for some notices, or nil. s may be nil.
func (s *strictLoad) check(notices []tabular.Notice) error {
	return s.refusal("a strict COPY neither guesses nor warns, so nothing was changed", notices)
}

// checkReport fails a finished load for a warning that no dry run could foresee. s may be nil.
func (s *strictLoad) checkReport(report *Report) error {
	return s.refusal("the rows are stored, but the strict COPY got a warning while it wrote them", report.notices())
}

func (s *strictLoad) stopsAt(n tabular.Notice) bool {
	return s != nil && n.Topic != tabular.Outcome && !slices.Contains(s.accepted, n.Topic)
}

func (s *strictLoad) refusal(problem string, notices []tabular.Notice) error {
	var advice strings.Builder
	for _, n := range notices {
		if !s.stopsAt(n) {
			continue
		}
		advice.WriteString("\n    -- " + n.Text)
		remedies := slices.Clone(n.Remedies)
		if n.Topic != tabular.Undeclared {
			remedies = append(remedies, fmt.Sprintf("WITH (accept = '%s') -- if that is expected", n.Topic))
		}
		if len(remedies) > 0 {
			advice.WriteString("\n    " + strings.Join(remedies, "\n    or "))
		}
	}
	if advice.Len() == 0 {
		return nil
	}
	return diag.New(diag.Invalid, diag.Span{}, "%s", problem).
		WithHint("settle each point, by running its statement or by adding to the COPY, and run that again:%s", advice.String())
}
