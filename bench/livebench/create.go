package livebench

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/cluster/node"
)

const (
	// writePause is the time between two single writes beside CREATE.
	writePause = 2 * time.Millisecond
	// aftermath is how long writes count as beside a CREATE that has answered: the first in each shard fills tables anew.
	aftermath = 30 * time.Millisecond
)

// create makes the segments while somebody writes: the first alone, most without a pause while the caches are filled, and the last
// twentieth in turns with pauses. Without segments nothing happens beside the writer.
func (r *run) create(ctx context.Context) (err error) {
	if r.Segments == 0 {
		r.besideScript, err = r.besidePause(ctx, r.For/2)
		return err
	}
	segments := namedSegments(r.Segments)
	singly := len(segments) - 1 - r.Segments/20
	if err := r.widenFew(ctx); err != nil {
		return err
	}
	if r.besideSingle, err = r.besideCreate(ctx, segments[:1]...); err != nil {
		return err
	}
	r.stalls = append(r.stalls, r.server.stalls.taken()...)
	if r.besideScript, err = r.besideCreate(ctx, segments[1:singly]...); err != nil {
		return err
	}
	r.scriptStalls = r.server.stalls.taken()
	for _, segment := range segments[singly:] {
		began := time.Now()
		beside, err := r.besideCreate(ctx, segment)
		if err != nil {
			return err
		}
		between, err := r.besidePause(ctx, time.Since(began))
		if err != nil {
			return err
		}
		r.besideSingle, r.betweenSingle = append(r.besideSingle, beside...), append(r.betweenSingle, between...)
	}
	r.stalls = append(r.stalls, r.server.stalls.taken()...)
	if err := r.widenMany(ctx); err != nil {
		return err
	}
	r.refreshStalls = r.server.stalls.take(node.LiveRefreshed)
	// The log of these statements makes images due, which would be written during the next measurement.
	before := bench.ProcessorTime()
	r.server.node.WriteImages(ctx)
	r.imaging = bench.ProcessorTime() - before
	return nil
}

// namedSegments returns what follows CREATE LIVE SEGMENT for n segments, and for that of the probes.
func namedSegments(n int) (segments []string) {
	for i, cond := range conditions(n) {
		segments = append(segments, fmt.Sprintf("s%d AS %s", i, cond))
	}
	return append(segments, "probe AS "+probeCondition)
}

// besideCreate returns the times of single writes until segments are made and their caches are full.
func (r *run) besideCreate(ctx context.Context, segments ...string) (bench.Spread, error) {
	return r.beside(ctx, writePause, func() error { return r.createAndWarm(ctx, segments...) })
}

func (r *run) createAndWarm(ctx context.Context, segments ...string) error {
	for _, text := range segments {
		_, took, err := r.server.ask(ctx, "CREATE LIVE SEGMENT %s", text)
		if r.creates = append(r.creates, took); err != nil {
			return err
		}
	}
	r.server.node.WarmLive(ctx)
	time.Sleep(aftermath)
	return nil
}

func (r *run) besidePause(ctx context.Context, pause time.Duration) (bench.Spread, error) {
	return r.beside(ctx, writePause, func() error {
		time.Sleep(pause)
		return nil
	})
}

// stallLog is a node's log that keeps for how long new definitions held the writes of a group.
type stallLog struct {
	mu     sync.Mutex
	stalls map[string]bench.Spread // by message
}

func (l *stallLog) Handle(_ context.Context, r slog.Record) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for a := range r.Attrs {
		if a.Key == "stall" {
			l.stalls[r.Message] = append(l.stalls[r.Message], a.Value.Duration())
		}
	}
	return nil
}

func (l *stallLog) Enabled(context.Context, slog.Level) bool { return true }
func (l *stallLog) WithAttrs([]slog.Attr) slog.Handler       { return l }
func (l *stallLog) WithGroup(string) slog.Handler            { return l }

// taken returns the stalls of changes of the schema since the last call.
func (l *stallLog) taken() bench.Spread { return l.take(node.LiveDefined) }

func (l *stallLog) take(message string) bench.Spread {
	l.mu.Lock()
	defer l.mu.Unlock()
	stalls := l.stalls[message]
	delete(l.stalls, message)
	return stalls
}
