package telemetry

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

// Lines of one kind are all written up to a burst, and then one in each pause.
const (
	burst = 10
	pause = 5 * time.Second
)

// FailureLog logs failed requests, and thins those that repeat: in an outage each client fails many times a second. The next line of
// a kind says how many were left out. At the level debug none is.
type FailureLog struct {
	logger *slog.Logger
	now    func() time.Time

	mu    sync.Mutex
	kinds map[lineKind]allowance
}

type lineKind struct {
	msg string
	Failure
}

type allowance struct {
	full    time.Time // from when on a whole burst may be written again
	omitted int
}

// NewFailureLog returns one that writes to a logger.
func NewFailureLog(logger *slog.Logger) *FailureLog {
	return &FailureLog{logger: logger, now: time.Now, kinds: map[lineKind]allowance{}}
}

// Log writes a line with the code, the reason and the group of a failure, as far as it has them. msg must be a constant.
func (l *FailureLog) Log(ctx context.Context, msg string, f Failure, attrs ...any) {
	level := slog.LevelInfo
	if f.OfServer() {
		level = slog.LevelWarn
	}
	if !l.logger.Enabled(ctx, level) {
		return
	}
	omitted, due := l.admit(lineKind{msg, f}, l.logger.Enabled(ctx, slog.LevelDebug))
	if !due {
		return
	}
	if f.Code != "" {
		attrs = append(attrs, "code", f.Code)
	}
	if f.Reason != "" {
		attrs = append(attrs, "reason", f.Reason)
	}
	if group := Blamed(ctx); group != "" && f.OfServer() {
		attrs = append(attrs, "group", group)
	}
	if omitted > 0 {
		attrs = append(attrs, "omitted", omitted)
	}
	l.logger.Log(ctx, level, msg, attrs...)
}

// admit says whether a line is due, and how many of its kind were left out since the last.
func (l *FailureLog) admit(kind lineKind, always bool) (omitted int, due bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	a, now := l.kinds[kind], l.now()
	if a.full.Before(now) {
		a.full = now
	}
	switch {
	case always:
	case a.full.Sub(now) > (burst-1)*pause:
		l.kinds[kind] = allowance{a.full, a.omitted + 1}
		return 0, false
	default:
		a.full = a.full.Add(pause)
	}
	l.kinds[kind] = allowance{full: a.full}
	return a.omitted, true
}
