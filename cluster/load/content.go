package load

import (
	"context"
	"encoding/binary"
	"math"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/intake/rowhash"
	"github.com/musterdb/muster/engine/tabular"
)

// A load without a trace is known by the hashes of its blocks alone. Such are the loads of rows that may be written twice, and
// those of events that a cluster recorded before it kept traces.

// content is what a file holds, by its blocks: an export of today under yesterday's name is another file.
type content struct{ hash xxh3.Hasher }

func (c *content) add(block uint64) {
	var word [8]byte
	binary.LittleEndian.PutUint64(word[:], block)
	_, _ = c.hash.Write(word[:])
}

// sum is never 0, which says that a content is not known.
func (c *content) sum() uint64 { return c.hash.Sum64() | 1 }

// beginUntraced goes on with a load that was cut off. One that is done is begun anew if the file holds something else by now.
func (l *loader) beginUntraced(ctx context.Context) error {
	was := l.session
	switch {
	case l.doubles && (l.Stmt.Again || was.Done && was.Rows == was.Rejected):
		return l.beginAnew(ctx, trace{})
	case !was.Done:
		return nil
	case l.file.isStream(): // which one of events is not by now
		return l.beginAnew(ctx, trace{})
	}
	now, err := l.contentNow(ctx)
	switch {
	case err != nil:
		return err
	case was.Content == 0 || now.all.sum() == was.Content:
		return l.loadedBefore(true, int64(was.Rows), int64(was.Rejected))
	case !l.doubles:
	case now.head.sum() == was.Content && was.Rejected == 0 && was.Traceable:
		l.report.behind = true
		return l.beginAnew(ctx, now.trace)
	case now.head.sum() == was.Content, was.Rejected > 0 && now.rows == was.Rows:
		return l.conflict("this file has grown or was fixed since %d of its rows were loaded, and too little was kept of that load to go on behind them; nothing was loaded", was.Rows-was.Rejected).
			WithHint("load a file of the new and fixed rows alone; AGAIN at the end of the statement loads all rows, and those that are in count twice")
	default:
		l.report.note("another file of this name was loaded before, and too little was kept of it to compare the two; events that both have are in twice")
	}
	return l.beginAnew(ctx, trace{})
}

// beginAnew begins another run of a load without a trace. It has one from now on, if it can.
func (l *loader) beginAnew(ctx context.Context, from trace) (err error) {
	if !l.doubles || !l.session.Traceable {
		_, key, _ := strings.Cut(l.session.Key, "/") // the server puts the base's id before it
		l.session, err = l.openLoad(ctx, key, true)
		return err
	}
	if l.session, err = l.openLoad(ctx, l.fileKey(), false); err == nil {
		l.follow(from)
	}
	return err
}

// reading is what a file holds by now.
type reading struct {
	rows  uint64
	all   content
	head  content // of as many rows as the load had
	trace trace   // of these, if all of them are in
}

func (l *loader) contentNow(ctx context.Context) (*reading, error) {
	now := &reading{trace: trace{Event: l.event}}
	return now, l.readThrough(ctx, func(b *tabular.Batch) {
		now.all.add(b.Hash)
		now.rows += uint64(b.Source)
		rows := min(int64(b.Source), int64(l.session.Rows)+1-b.First)
		if !l.doubles || rows <= 0 {
			return
		}
		now.trace.addBatch(l.Stmt, b, rowhash.Rows(nil, b)[:rows], nil)
		if rows == int64(b.Source) {
			now.head.add(b.Hash)
		} else {
			now.head.add(hashAsLast(pick(b, func(row int64) bool { return row < b.First+rows })))
		}
	})
}

// hashAsLast returns the Hash that a batch had when its file ended with it, if all its rows could be read and none was a null of
// JSON. Its layout is that of tabular.Batch.Hash, which is the same in all releases.
func hashAsLast(b *tabular.Batch) uint64 {
	le := binary.LittleEndian
	buf := le.AppendUint64(le.AppendUint64(nil, uint64(b.Source)), uint64(b.Rows))
	all := make([]int, b.Rows)
	for i := range all {
		all[i] = i
	}
	for i := range b.Columns {
		c := &b.Columns[i]
		if !slices.ContainsFunc(all, func(i int) bool { return !c.Missing(i) }) { // a key that appears further down
			continue
		}
		buf = append(le.AppendUint64(buf, uint64(len(c.Name))), c.Name...)
		buf = le.AppendUint64(buf, uint64(c.Type.Kind)<<8|uint64(c.Type.Scale))
		for _, array := range []any{pickBits(all, func(i int) bool { return !c.Null(i) }), c.Ints, c.Texts.Off, c.SetOff, c.Kinds} {
			buf, _ = binary.Append(buf, le, array) // numbers of fixed sizes
		}
		for _, f := range c.Floats {
			buf = le.AppendUint64(buf, math.Float64bits(f))
		}
		buf = append(buf, c.Texts.Bytes...)
	}
	return xxh3.Hash(le.AppendUint64(buf, xxh3.Hash(nil)))
}
