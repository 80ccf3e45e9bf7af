package audit

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"
)

// Retention bounds a log in a folder. Whole files are removed, the oldest first, and never the one that is written.
type Retention struct {
	Bytes int64         // of all files; 0 is no bound
	Age   time.Duration // of the last entry of a file; 0 is no bound
}

const (
	// filesPerBound is the least number of files that a bound is divided into, so that removing one file loses only a small part of the
	// log.
	filesPerBound = 8
	longestFile   = 24 * time.Hour // under a bound of age
	pruneEvery    = time.Hour      // while nothing is written
)

// NewBounded is New for a log that removes its oldest files. Each removal is an entry of the log.
func NewBounded(dir string, keep Retention, logger *slog.Logger) *Log {
	l := New(dir, logger)
	f, ok := l.store.(*folder)
	if !ok {
		return l
	}
	f.keep = keep
	if keep.Bytes > 0 {
		f.fileBytes = min(fileBytes, keep.Bytes/filesPerBound)
	}
	if keep.Age > 0 {
		l.writing.Lock()
		defer l.writing.Unlock()
		l.pruning = time.AfterFunc(0, l.pruneIdle)
	}
	return l
}

// pruneIdle lets entries expire on a node that records nothing.
func (l *Log) pruneIdle() {
	l.writing.Lock()
	defer l.writing.Unlock()
	if !l.closed {
		l.prune()
		l.pruning.Reset(pruneEvery)
	}
}

// prune removes the files beyond the bounds. The caller holds writing. It needs no free space, since the disk may be full.
func (l *Log) prune() {
	f, ok := l.store.(*folder)
	if !ok || f.keep == (Retention{}) {
		return
	}
	first, next, stale, err := f.prune(time.Now())
	if err != nil {
		l.logger.Error("old files of the audit log cannot be removed", "err", err)
	}
	if next > first {
		l.logger.Info("old entries of the audit log were removed", "first", first, "last", next-1)
		l.Record(Event{Action: "old entries removed", Statement: fmt.Sprintf("entries %d to %d", first, next-1), Outcome: OK}, 0, 0)
		// The newest file is too old too, but it has the end of the chain. A new entry begins a new file, and then this one can go.
	} else if stale {
		l.Record(Event{Action: "new file", Outcome: OK}, 0, 0)
	}
}

// prune removes old files, which had the entries from first to before next. stale says that the newest file, which always stays, is too
// old as well.
func (f *folder) prune(now time.Time) (first, next uint64, stale bool, err error) {
	paths, infos, total, err := statFiles(f.dir)
	for i, info := range infos {
		old := f.keep.Age > 0 && now.Sub(info.ModTime()) > f.keep.Age
		if i == len(infos)-1 {
			return first, next, old, err
		}
		// Leave space for the newest file to grow to its full size, since nothing is pruned until then.
		growth := max(0, f.fileBytes-infos[len(infos)-1].Size())
		if !old && (f.keep.Bytes == 0 || total+growth <= f.keep.Bytes) {
			break
		}
		if err := os.Remove(paths[i]); err != nil && !errors.Is(err, os.ErrNotExist) {
			return first, next, false, err
		}
		first = firstOf(paths[0])
		next = firstOf(paths[i+1])
		total -= info.Size()
	}
	return first, next, false, err
}

// statFiles describes the files of a log, the oldest first, without those that somebody moves away meanwhile.
func statFiles(dir string) (paths []string, infos []os.FileInfo, total int64, err error) {
	all, err := files(dir)
	for _, path := range all {
		if info, err := os.Stat(path); err == nil {
			paths = append(paths, path)
			infos = append(infos, info)
			total += info.Size()
		}
	}
	return paths, infos, total, err
}

// full says whether the next entries belong into a new file.
func (f *folder) full(now time.Time) bool {
	return f.size >= f.fileBytes || f.keep.Age > 0 && f.size > 0 && now.Sub(f.begun) > min(longestFile, f.keep.Age/filesPerBound)
}

// Bytes returns the size of the log's files.
func (l *Log) Bytes() (total int64) {
	if f, ok := l.store.(*folder); ok {
		_, _, total, _ = statFiles(f.dir) // a folder that cannot be read shows in Failures
	}
	return total
}

// Failures returns how often the log could not be written.
func (l *Log) Failures() int64 { return l.failures.Load() }
