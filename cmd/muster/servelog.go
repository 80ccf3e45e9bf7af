package main

import (
	"bytes"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// logQueueBytes is how much of the log may wait for its reader.
	logQueueBytes = 4 << 20
	// logFlushWithin is how long a process that ends waits for the reader of its log.
	logFlushWithin = 2 * time.Second
)

// logQueue stands between the server and the reader of its log. A write never waits for that reader, because the server logs while
// it holds locks. Each write is one line, which is passed on whole and in order, or dropped and counted.
type logQueue struct {
	out     io.Writer
	dropped atomic.Uint64 // lines that found the queue full, or that out refused

	mu      sync.Mutex
	lines   [][]byte
	size    int           // bytes of lines, and of the line that is being written
	drained chan struct{} // nil while no goroutine writes to out; closed when it ends
}

// Write never fails.
func (q *logQueue) Write(line []byte) (int, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.size >= logQueueBytes {
		q.dropped.Add(1)
		return len(line), nil
	}
	q.lines = append(q.lines, bytes.Clone(line))
	q.size += len(line)
	if q.drained == nil {
		q.drained = make(chan struct{})
		go q.drain()
	}
	return len(line), nil
}

func (q *logQueue) drain() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.lines) > 0 {
		line := q.lines[0]
		q.lines[0] = nil
		q.lines = q.lines[1:]
		q.mu.Unlock()
		if _, err := q.out.Write(line); err != nil {
			q.dropped.Add(1)
		}
		q.mu.Lock()
		q.size -= len(line)
	}
	close(q.drained)
	q.drained = nil
}

// flush waits until the reader has all lines, for at most logFlushWithin.
func (q *logQueue) flush() {
	q.mu.Lock()
	drained := q.drained
	q.mu.Unlock()
	if drained == nil {
		return
	}
	select {
	case <-drained:
	case <-time.After(logFlushWithin):
	}
}

func newLogger(io streams, level slog.Leveler) *slog.Logger {
	opt := &slog.HandlerOptions{Level: level, ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Value.Kind() == slog.KindDuration {
			a.Value = slog.StringValue(a.Value.Duration().String())
		}
		return a
	}}
	if io.terminal {
		return slog.New(slog.NewTextHandler(io.err, opt))
	}
	return slog.New(slog.NewJSONHandler(io.err, opt))
}
