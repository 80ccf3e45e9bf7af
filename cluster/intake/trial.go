package intake

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
)

// Trial is the dry run of a COPY, with everything that the client would send in one body. The server keeps no state for it. The
// client therefore also sends just the schema changes, to obtain the schema for its next blocks.
type Trial struct {
	Base, Target string
	Schema       uint64 // the version from which the client began; 0: the newest
	Silent       bool
	Replaces     bool      // its blocks may remove events
	KeepOptOuts  string    // see Block
	Body         io.Reader // see protocol.AppendFrame
}

// maxFrame bounds the size of one frame.
const maxFrame = 64 << 20

// Try applies the frames of a dry run. w must come from Through with a dry-run store.
func (w *Writer) Try(ctx context.Context, t Trial) error {
	if sch, err := w.store.Schema(t.Base); err != nil || t.Schema != 0 && t.Schema != sch.Version {
		return node.ErrRehearsalOvertaken
	}
	for number := 1; ctx.Err() == nil; number++ {
		var head [protocol.FrameHead]byte
		switch _, err := io.ReadFull(t.Body, head[:]); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return Unreadable(err)
		}
		if err := w.tryFrame(ctx, t, head[0], int64(binary.LittleEndian.Uint32(head[1:]))); err != nil {
			if _, known := errors.AsType[*diag.Error](err); !known && ctx.Err() == nil {
				return diag.New(diag.Invalid, diag.Span{}, "frame %d of the dry run cannot be taken: %v", number, err)
			}
			return err
		}
	}
	return ctx.Err()
}

func (w *Writer) tryFrame(ctx context.Context, t Trial, kind byte, size int64) error {
	if size > maxFrame {
		return fmt.Errorf("it has more than %d MiB", maxFrame>>20)
	}
	memory := w.node.NewUpload()
	defer memory.Close()
	if err := memory.Reserve(size); err != nil {
		return err
	}
	content, err := io.ReadAll(io.LimitReader(t.Body, size))
	if err == nil && int64(len(content)) < size {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return err
	}
	switch kind {
	case protocol.FrameFields:
		var fields []write.Field
		err = json.Unmarshal(content, &fields)
		if err == nil {
			_, err = w.Fit(ctx, t.Base, t.Target, fields)
		}
		return err
	case protocol.FrameRows:
		_, err = w.storeRows(ctx, t.Base, t.Target, Block{Change: content})
		return err
	case protocol.FrameChange:
		return w.tryBlock(ctx, t.Base, Block{Change: content, Replaces: t.Replaces, KeepOptOuts: t.KeepOptOuts}, blockBudget(memory))
	}
	return fmt.Errorf("there is no kind %d", kind)
}

func (w *Writer) tryBlock(ctx context.Context, base string, b Block, allow func(bytes int) error) error {
	sch, err := w.store.Schema(base)
	if err != nil {
		return err
	}
	block := node.Block{Memory: blockMemories.Get().(*change.Memory)}
	defer blockMemories.Put(block.Memory)
	err = w.decodeBlock(sch, b, &block, allow)
	if err == nil {
		_, err = w.keepOptOuts(ctx, sch, b, block.Change)
	}
	if err == nil {
		_, err = w.store.Write(ctx, sch, block.Change, node.Batch{})
	}
	return err
}

// PeekLoad returns how far a load has come, and records nothing. If key has no record, it returns the first of former that has one:
// earlier releases gave some loads other keys.
func (w *Writer) PeekLoad(base, key string, former []string) (catalog.Load, error) {
	sch, err := w.node.Schema(base)
	if err != nil {
		return catalog.Load{}, err
	}
	found := catalog.Load{Key: loadKey(sch, key)}
	for _, key := range append([]string{key}, former...) {
		if was, ok := w.node.Catalog().Load(loadKey(sch, key)); ok && !was.Blank() {
			found = was
			break
		}
	}
	found.Traceable = true // as in OpenLoad
	return found, nil
}
