package node

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// A send, TRACK … FOR contacts, gives each contact one event because shards drop an event whose id the contact has. That alone would let
// every repeat add newcomers, under another clock. So the catalog remembers a send as a load of one block: the block's hash is that of the
// statement, and the trace is the clock. Its count of rows is begunAgain if the statement had AGAIN.

const begunAgain = 1

// Send is what the catalog knows of a send.
type Send struct {
	Statement uint64 // the hash of the statement that began it
	Clock     int64  // of its first run, ms; 0 if the catalog has dropped that of a finished one
	Resumed   bool   // an earlier run began it
	Done      bool

	load catalog.Load
}

// SendRequest names a send, and says how it would begin.
type SendRequest struct {
	Event     schema.EventID
	ID        string
	Statement uint64
	Clock     int64
	Again     bool // begin it again, unless the same request has done that and is not finished
}

// BeginSend returns the send of a request, which it begins unless an earlier run has.
func (n *Node) BeginSend(ctx context.Context, base schema.BaseID, req SendRequest) (Send, error) {
	key := fmt.Sprintf("%s%d %d %x", catalog.SendPrefix, base, req.Event, xxh3.HashString(req.ID))
	// Of two runs that begin at once, the catalog refuses the second, which then finds what the first has announced.
	for {
		send, err := n.tryBeginSend(ctx, base, key, req)
		if !isConflict(err) {
			return send, err
		}
	}
}

func (n *Node) tryBeginSend(ctx context.Context, base schema.BaseID, key string, req SendRequest) (Send, error) {
	load, err := n.changeLoad(ctx, catalog.OpOpenLoad, &catalog.LoadChange{Key: key, Base: base, Producer: n.newProducer()})
	if err != nil {
		return Send{}, err
	}
	if load.Done || len(load.Hashes) > 0 {
		earlier := sendOf(load, true)
		repeatsAgain := !load.Done && load.Rows == begunAgain && earlier.Statement == req.Statement
		if !req.Again || repeatsAgain {
			return earlier, nil
		}
		replace := &catalog.LoadChange{Key: key, Base: base, Producer: load.Producer, From: uint64(len(load.Hashes)), In: load.In, Done: load.Done, Next: n.newProducer()}
		load, err = n.changeLoad(ctx, catalog.OpAdvanceLoad, replace)
		if err != nil {
			return Send{}, err
		}
	}
	clock := binary.LittleEndian.AppendUint64(nil, uint64(req.Clock))
	announce := &catalog.LoadChange{Key: key, Base: base, Producer: load.Producer, Hashes: []uint64{req.Statement}, Trace: clock}
	if req.Again {
		announce.Rows = begunAgain
	}
	load, err = n.changeLoad(ctx, catalog.OpAdvanceLoad, announce)
	return sendOf(load, false), err
}

func sendOf(load catalog.Load, resumed bool) Send {
	s := Send{Statement: load.Content, Resumed: resumed, Done: load.Done, load: load}
	if len(load.Hashes) > 0 {
		s.Statement = load.Hashes[0]
	}
	if len(load.Trace) == 8 {
		s.Clock = int64(binary.LittleEndian.Uint64(load.Trace))
	}
	return s
}

// FinishSend records that the whole audience of a send has its event.
func (n *Node) FinishSend(ctx context.Context, s Send) error {
	done := &catalog.LoadChange{Key: s.load.Key, Base: s.load.Base, Producer: s.load.Producer, From: 1, In: 1, Done: true, Content: s.Statement}
	_, err := n.changeLoad(ctx, catalog.OpAdvanceLoad, done)
	if isConflict(err) { // another run has finished it, or begun it again
		return nil
	}
	return err
}

func (n *Node) changeLoad(ctx context.Context, op catalog.Op, ch *catalog.LoadChange) (catalog.Load, error) {
	res, err := n.proposeCatalog(ctx, &catalogCommand{Op: op, Load: ch})
	return res.Load, err
}

func isConflict(err error) bool {
	known, ok := errors.AsType[*diag.Error](err)
	return ok && known.Code == diag.Conflict
}
