package load

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Where the base has triggers or withdrawn consents, a dry run goes through the whole file as the load would. It gathers what it would
// send. The server counts the transitions on copies of its shards, and the consents that would be lifted.

// dryRunSpool collects the frames that a dry run would have sent.
type dryRunSpool struct {
	client.Trial
	frames *os.File // unlinked
	fields []byte   // a copy of the schema-change frames
}

// askForCounts finds out whether there is anything to count, before the file is read.
func (l *loader) askForCounts(ctx context.Context) error {
	tried, err := l.Client.TryLoad(ctx, l.Base, client.Trial{Target: l.Stmt.Target.Name, Silent: l.operation.running.Silent}, bytes.NewReader(nil))
	if err != nil {
		return err
	}
	l.counts = tried.Counts
	l.uncounted = tried.Note
	if l.counts {
		return l.file.makeRereadable()
	}
	return nil
}

// previewTriggers adds the expected trigger deliveries to the preview.
func (l *loader) previewTriggers(ctx context.Context) error {
	var lines []string
	if l.uncounted != "" {
		lines = append(lines, l.uncounted)
	}
	if l.counts {
		through := newLoader(l.Config, l.file, newReport(), l.operation)
		through.dryRunSpool = &dryRunSpool{Trial: client.Trial{Target: l.Stmt.Target.Name, Silent: l.operation.running.Silent, Replaces: l.replace.Replaces()}}
		through.dryRunSpool.KeepOptOuts = l.keptOptOuts
		counted, err := through.countTriggers(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		l.report.wouldGet = through.report.wouldGet
		l.report.wouldLift = through.report.wouldLift
		lines = append(lines, counted...)
		if err != nil {
			lines = append(lines, "what triggers would get was not counted: "+messageOf(err))
		}
	}
	l.report.foreseen = lines
	l.report.preview = strings.Join(append([]string{l.report.preview}, lines...), "\n")
	return nil
}

func messageOf(err error) string {
	if said, ok := errors.AsType[*client.ServerError](err); ok {
		return said.Message
	}
	if known, ok := errors.AsType[*diag.Error](err); ok {
		return known.Msg
	}
	return err.Error()
}

// countTriggers performs the run that counts trigger deliveries, and returns its report lines.
func (l *loader) countTriggers(ctx context.Context) (lines []string, err error) {
	defer l.close()
	if err := l.open(ctx); errors.As(err, new(*diag.Error)) {
		return []string{"the COPY would be refused: " + messageOf(err)}, nil
	} else if err != nil {
		return nil, err
	}
	t := l.dryRunSpool
	t.Schema = l.mapping.rows.Schema().Version
	t.frames, err = os.CreateTemp("", "muster-")
	if err != nil {
		return nil, err
	}
	defer t.frames.Close()
	if err := os.Remove(t.frames.Name()); err != nil {
		return nil, err
	}
	if l.cutOff != nil && !l.restarts {
		lines = append(lines, "a load of this file was cut off; the rows that are known to be in were not counted")
	}
	if err := l.gatherAll(ctx); errors.As(err, new(*diag.Error)) {
		lines = append(lines, "the COPY would end early, saying: "+messageOf(err))
	} else if err != nil {
		return lines, err
	}
	size, err := t.frames.Seek(0, io.SeekCurrent)
	if err != nil {
		return lines, err
	}
	tried, err := l.Client.TryLoad(ctx, l.Base, t.Trial, io.NewSectionReader(t.frames, 0, size))
	l.report.wouldGet = tried.Triggers
	l.report.wouldLift = tried.Lifted
	if tried.Lifted > 0 {
		lines = append(lines, protocol.LiftedConsents(tried.Lifted, true))
	}
	return append(lines, tried.Triggers.Lines(true)...), err
}

// gatherAll consumes the blocks in place of the senders.
func (l *loader) gatherAll(ctx context.Context) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	read := make(chan block)
	go l.readAll(ctx, read)
	// Draining continues after an error, so that the reader has finished when this returns.
	for b := range read {
		if err == nil {
			err = l.gather(b)
		}
		if err != nil {
			cancel()
		}
	}
	return err
}

func (l *loader) gather(b block) (err error) {
	switch {
	case b.err != nil:
		return b.err
	case b.parts == nil:
	case b.inOrder():
		err = l.dryRunSpool.add(protocol.AppendFrame(nil, protocol.FrameRows, b.parts[0]))
	default:
		err = l.dryRunSpool.add(protocol.AppendFrame(nil, protocol.FrameChange, change.Join(b.parts)))
	}
	if err != nil {
		return err
	}
	return l.acknowledge(b, nil)
}

func (t *dryRunSpool) add(frame []byte) error {
	if _, err := t.frames.Write(frame); err != nil {
		return fmt.Errorf("its rows need room in the folder that TMPDIR names: %w", err)
	}
	return nil
}

// fit applies schema changes. A dry run only obtains the schema that would result.
func (l *loader) fit(ctx context.Context, fields []write.Field) (*schema.Schema, error) {
	if l.strict != nil && slices.ContainsFunc(fields, func(f write.Field) bool { return f.Type.Storable() }) {
		return nil, errChangedSinceCheck
	}
	t := l.dryRunSpool
	if t == nil {
		if err := l.preflight(ctx); err != nil {
			return nil, err
		}
		return l.Client.Fit(ctx, l.Base, l.Stmt.Target.Name, fields)
	}
	text, err := json.Marshal(fields)
	if err != nil {
		return nil, err
	}
	frame := protocol.AppendFrame(nil, protocol.FrameFields, text)
	// The server keeps no state for a dry run, so each request replays the earlier schema changes.
	tried, err := l.Client.TryLoad(ctx, l.Base, t.Trial, bytes.NewReader(slices.Concat(t.fields, frame)))
	if err != nil {
		return nil, err
	}
	t.fields = append(t.fields, frame...)
	return tried.Schema, t.add(frame)
}
