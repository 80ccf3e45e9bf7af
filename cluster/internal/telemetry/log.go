package telemetry

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/internal/rate"
)

// linesOfAKind are all written up to a burst, and then one in each interval.
var linesOfAKind = rate.Limit{Interval: 5 * time.Second, Burst: 10}

// FailureLog logs failed requests, and thins those that repeat: in an outage each client fails many times a second. The next line of
// a kind says how many were left out. At the level debug none is.
type FailureLog struct {
	logger *slog.Logger

	mu    sync.Mutex
	kinds map[lineKind]*allowance
}

type lineKind struct {
	msg string
	Failure
}

type allowance struct {
	bucket  rate.Bucket
	omitted int
}

// NewFailureLog returns one that writes to a logger.
func NewFailureLog(logger *slog.Logger) *FailureLog {
	return &FailureLog{logger: logger, kinds: map[lineKind]*allowance{}}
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
	a := l.kinds[kind]
	if a == nil {
		a = new(allowance)
		l.kinds[kind] = a
	}
	if !always && !linesOfAKind.Take(&a.bucket) {
		a.omitted++
		return 0, false
	}
	omitted, a.omitted = a.omitted, 0
	return omitted, true
}
